// `--language-for 'GLOB=deu'`: the language of an entry by its path.

internal import ClusterModel
internal import Glibc

/// A pattern by the rules of a shell, except that `*` also stands for `/`.
struct ShellPattern: Sendable {
    let bytes: [UInt8]

    /// Whether all of a path fits. The process keeps the C locale, so `?` and a set stand for one byte.
    func matches(_ path: [UInt8]) -> Bool {
        CPath.with(bytes) { pattern in CPath.with(path) { fnmatch(pattern, $0, 0) } } == 0
    }
}

/// Rules in the order in which they were given; the first that matches wins.
package struct LanguageRules: Sendable {
    private struct Rule: Sendable {
        let patterns: [ShellPattern]
        let language: String
    }

    private let rules: [Rule]
    /// The rules as they were given, "GLOB=language".
    package let sources: [[UInt8]]

    /// Reads "GLOB=language" texts. A glob is matched against the whole path, with `*` matching `/` too; one that does
    /// not begin with `/` also matches from any folder on.
    package init(_ texts: [[UInt8]]) throws(SubmissionError) {
        var rules: [Rule] = []
        for bytes in texts {
            let text = String(decoding: bytes, as: UTF8.self)
            guard let equals = bytes.lastIndex(of: UInt8(ascii: "=")), equals > 0 else {
                throw SubmissionError(
                    "'\(text)' is not GLOB=LANGUAGE", hint: "example: --language-for '*/german/*=deu'")
            }
            let given = String(decoding: bytes[(equals + 1)...], as: UTF8.self)
            guard let language = LanguageSpecification.written(given) else {
                throw SubmissionError("'\(given)' in '\(text)' is not a language", hint: "example: deu or deu+eng")
            }
            let pattern = Array(bytes[..<equals])
            let isAnchored = pattern.first == RawPath.slash
            let patterns = isAnchored ? [pattern] : [pattern, Array("*/".utf8) + pattern]
            rules.append(Rule(patterns: patterns.map(ShellPattern.init), language: language))
        }
        self.rules = rules
        sources = texts
    }

    /// Every language that the rules name, each once.
    package var languages: [String] { Array(Set(rules.map(\.language))).sorted() }

    /// The language of the first rule that matches a path.
    package func language(for path: [UInt8]) -> String? { firstRule(for: path).map { rules[$0].language } }

    var options: [PatternOption] {
        sources.enumerated().map { index, text in
            PatternOption(flag: "--language-for", value: text) { item in
                guard case .entry(let entry) = item else { return false }
                return entry.language == rules[index].language && firstRule(for: entry.source.bytes) == index
            }
        }
    }

    private func firstRule(for path: [UInt8]) -> Int? {
        rules.firstIndex { rule in rule.patterns.contains { $0.matches(path) } }
    }
}
