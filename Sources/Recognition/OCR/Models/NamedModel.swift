// An installed model with its properties, which are read once for each state of its file.

import ClusterModel
import Synchronization

/// A model as a job names it.
package struct NamedModel: Hashable, Sendable {
    package let name: String
    package let properties: ModelProperties

    private struct File: Hashable {
        let name: String
        let facts: ModelFileInfo
    }

    private static let cache: Mutex<[File: ModelProperties]> = Mutex([:])
    private static let cacheLimit: Int = 1_024

    /// The models of "deu+eng", or those that follow `auto`.
    package static func all(of specification: String, in directory: String) -> [NamedModel] {
        (LanguageSpecification.names(in: specification) ?? []).filter { $0 != LanguageSpecification.automatic }
            .map { NamedModel($0, in: directory) }
    }

    /// Whether most of some letters are in its script. Fraktur and roman type share their letters.
    package func fits(_ letters: [Unicode.Scalar]) -> Bool {
        !letters.isEmpty && 2 * letters.count(where: isOfScript) >= letters.count
    }

    /// Whether a letter belongs to the script that the model reads.
    func isOfScript(of letter: Unicode.Scalar) -> Bool {
        let name = letter.isASCII ? "LATIN" : letter.properties.name ?? ""
        return (Self.letterNames[properties.script] ?? [properties.script.uppercased()]).contains(where: name.hasPrefix)
    }

    /// The first words of the Unicode names of a script's letters, where they are not the script's name.
    private static let letterNames: [String: [String]] = [
        "Canadian_Aboriginal": ["CANADIAN"], "Fraktur": ["LATIN"], "Han": ["CJK"],
        "Japanese": ["CJK", "HIRAGANA", "KATAKANA"], "Korean": ["HANGUL"],
    ]
}

extension NamedModel {
    /// A missing or damaged model has the properties of an empty one; loading it reports the fault.
    package init(_ name: String, in directory: String) {
        self.name = name
        properties = Self.cached(name, in: directory) ?? ModelProperties(name: name, version: "", unicharset: "")
    }

    private static func cached(_ name: String, in directory: String) -> ModelProperties? {
        guard let facts = ModelDirectory.facts(of: name, in: directory) else { return nil }
        let file = File(name: name, facts: facts)
        if let known = cache.withLock({ $0[file] }) { return known }
        let read = ModelProperties(of: name, in: directory)
        cache.withLock { cache in
            if cache.count >= cacheLimit { cache.removeAll() }
            cache[file] = read
        }
        return read
    }
}
