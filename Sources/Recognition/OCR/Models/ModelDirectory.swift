// Where Tesseract's models are, which there are, and how to install one that is missing.

import ClusterModel
import Crypto
import Glibc
import SystemSupport

/// A state of a model's file.
package struct ModelFileInfo: Hashable, Sendable {
    let inode: UInt64
    let byteCount: Int64
    let modifiedSeconds: Int64
    let modifiedNanoseconds: Int64
}

/// Directories of `*.traineddata` files.
package enum ModelDirectory {
    private static let suffix = ".traineddata"
    /// The most entries that Tesseract accepts in a model's table of contents.
    private static let componentLimit: Int32 = 1_000

    /// The most that is read of a component. The alphabet of a Chinese model has about 350 KiB.
    private static let componentByteLimit: Int64 = 1 << 20
    /// The directory under which Debian and Ubuntu packages install Tesseract's models.
    private static let debianDirectory: String = "/usr/share/tesseract-ocr/"

    /// Levels of folders in which models are looked for.
    private static let folderDepth: Int = 3

    /// The directories in which distributions install Tesseract's models, in search order.
    private static let standardDirectories = [
        "/usr/share/tesseract-ocr/5/tessdata", "/usr/share/tesseract-ocr/4.00/tessdata", "/usr/share/tessdata",
        "/usr/share/tesseract/tessdata", "/usr/local/share/tessdata",
    ]

    /// The directory to use: `configured` and nothing else if it is given, else `TESSDATA_PREFIX`, else the first of `own`,
    /// else that of the portable archive or of the distribution. Nil if there is none with a model in it.
    package static func locate(configured: String?, own: [String] = []) -> String? {
        if let configured { return withModels(configured) }
        return fromEnvironment ?? own.lazy.compactMap(withModels).first ?? standard
    }

    /// The directory that `TESSDATA_PREFIX` names, whether or not it has models.
    package static var namedByEnvironment: String? {
        getenv("TESSDATA_PREFIX").map { String(cString: $0) }.flatMap { $0.isEmpty ? nil : $0 }
    }

    /// The same, if it has models.
    package static var fromEnvironment: String? { namedByEnvironment.flatMap(withModels) }

    /// The directory that came with the program or the system, if it has models.
    static var standard: String? {
        Installation.current.carried("tessdata").flatMap(withModels)
            ?? standardDirectories.lazy.compactMap(withModels).first
    }

    /// The directory of the better models: `configured` if it is given, else `tessdata_best` beside the directory of the
    /// others. Nil if there is none with a model in it.
    package static func locateBest(configured: String?, beside directory: String) -> String? {
        if let configured { return withModels(configured) }
        let parent = directory.split(separator: "/", omittingEmptySubsequences: false).dropLast().joined(separator: "/")
        return withModels(parent + "/tessdata_best")
    }

    /// `directory`, or the `tessdata` in it (what TESSDATA_PREFIX once meant), if it has models.
    private static func withModels(_ directory: String) -> String? {
        [directory, directory + "/tessdata"].first { directory in
            (models(in: directory) + models(in: directory + "/script")).contains { $0 != "osd" && $0 != "equ" }
        } ?? (installed(in: directory).isEmpty ? nil : directory)
    }

    /// Names of the languages and scripts that a directory has models for: "deu", "script/Fraktur". `osd` and `equ` are
    /// no languages and are left out.
    package static func installed(in directory: String) -> Set<String> {
        Set(all(in: directory)).subtracting(["osd", "equ"])
    }

    /// The names of all models in a directory, sorted.
    package static func all(in directory: String) -> [String] { models(in: directory, depth: folderDepth) }

    /// The files that models in a directory are links to. A sandbox must allow them by these names.
    package static func linkTargets(in directory: String) -> [String] {
        guard let root = resolved(directory) else { return [] }
        return models(in: directory, depth: folderDepth).compactMap { resolved(path(of: $0, in: directory)) }
            .filter { !$0.hasPrefix(root + "/") }
    }

    /// The absolute path without links; nil if it does not exist.
    package static func resolved(_ path: String) -> String? {
        guard let found = realpath(path, nil) else { return nil }
        defer { free(found) }
        return String(cString: found)
    }

    /// The names of a specification that have no model in a directory, in its order. A malformed specification is
    /// missing as a whole.
    package static func missing(specification: String, in directory: String) -> [String] {
        guard let names = LanguageSpecification.names(in: specification) else { return [specification] }
        return names.filter { $0 != LanguageSpecification.automatic && access(path(of: $0, in: directory), R_OK) != 0 }
    }

    /// Whether orientation and script can be detected (page segmentation modes 1 and 12 do that, too).
    package static func hasOrientationModel(in directory: String) -> Bool {
        access(path(of: "osd", in: directory), R_OK) == 0
    }

    /// Fails a job that needs the model `osd` where it is not installed.
    static func requireOrientationModel(in directory: String, for purpose: String) throws(Failure) {
        guard !hasOrientationModel(in: directory) else { return }
        throw Failure(
            .languageUnavailable,
            "\(purpose) needs the model osd in \(directory); \(installHint(for: ["osd"], in: directory))")
    }

    /// Whether this user can add models to a directory.
    package static func isWritable(_ directory: String) -> Bool { access(directory, W_OK) == 0 }

    /// The command that adds models to the standard ones in a directory, or replaces damaged ones.
    ///
    /// - Parameter directory: nil where this machine has no models.
    package static func installHint(for languages: [String], in directory: String?, replacing: Bool = false) -> String {
        let own: String = "`node models install fast \(languages.joined(separator: " "))`"
        let isDebian: Bool =
            directory?.hasPrefix(debianDirectory)
            ?? (!Installation.current.isPortable && access("/usr/bin/apt-get", X_OK) == 0)
        guard isDebian, languages.allSatisfy({ ContributedModel.named($0) == nil }) else {
            return "run \(own), with `--from DIR` if the models are already in a folder"
        }
        let packages: String = languages.map(debianPackage).joined(separator: " ")
        return "run `apt-get \(replacing ? "reinstall" : "install") \(packages)` or \(own)"
    }

    /// Where its repository has a model. In Tesseract's 4.1.0, scripts are in a folder, and `deu_latf` is still `frk`.
    package static func publishedName(of language: String) -> String {
        if let contributed = ContributedModel.named(language) { return contributed.publishedName }
        if language == "deu_latf" { return "frk" }
        let script: String = language.hasSuffix("_vert") ? String(language.dropLast(5)) : language
        return scriptCodes[script] == nil ? language : "script/" + language
    }

    /// The Debian package of a model: "chi_sim" is in `tesseract-ocr-chi-sim`, "script/Fraktur" in
    /// `tesseract-ocr-script-frak`.
    package static func debianPackage(for language: String) -> String {
        let name = language.split(separator: "/").last.map(String.init) ?? language
        let isVertical = name.hasSuffix("_vert")
        let script = isVertical ? String(name.dropLast(5)) : name
        if let code = scriptCodes[script] { return "tesseract-ocr-script-\(code)\(isVertical ? "-vert" : "")" }
        return "tesseract-ocr-" + String(name.lowercased().map { $0 == "_" ? "-" : $0 })
    }

    /// First 16 hexadecimal digits of a model's SHA-256.
    ///
    /// - Throws: `engineError` if it cannot be read.
    package static func digest(of language: String, in directory: String) throws(Failure) -> String {
        let path = path(of: language, in: directory)
        guard let file = fopen(path, "rbe") else { throw Failure(.engineError, "\(path): cannot be opened") }
        defer { fclose(file) }
        var hash = SHA256()
        var buffer = [UInt8](repeating: 0, count: 1 << 18)
        while true {
            let count = fread(&buffer, 1, buffer.count, file)
            if count == 0 { break }
            buffer.withUnsafeBytes { hash.update(bufferPointer: UnsafeRawBufferPointer(rebasing: $0[..<count])) }
        }
        guard ferror(file) == 0 else { throw Failure(.engineError, "\(path): cannot be read") }
        return HexText.text(hash.finalize().prefix(8))
    }

    /// What tells one state of a model's file from another; nil when it is not there.
    package static func facts(of language: String, in directory: String) -> ModelFileInfo? {
        facts(ofPath: path(of: language, in: directory))
    }

    /// The same of any file or folder.
    package static func facts(ofPath path: String) -> ModelFileInfo? {
        var facts = stat()
        guard stat(path, &facts) == 0 else { return nil }
        return ModelFileInfo(
            inode: UInt64(facts.st_ino), byteCount: Int64(facts.st_size), modifiedSeconds: Int64(facts.st_mtim.tv_sec),
            modifiedNanoseconds: Int64(facts.st_mtim.tv_nsec))
    }

    /// Whether every component in a model's table of contents starts inside the file. An interrupted download fails this.
    package static func isComplete(_ language: String, in directory: String) -> Bool {
        withComponents(of: language, in: directory) { _, _ in true } ?? false
    }

    /// The models that Tesseract loads together with this one (`tessedit_load_sublangs`), such as `chi_sim_vert`.
    package static func dependencies(of language: String, in directory: String) -> [String] {
        let settings: String = text(of: .settings, of: language, in: directory) ?? ""
        let lines: [[Substring]] = settings.split(whereSeparator: \.isNewline)
            .map { $0.split(whereSeparator: \.isWhitespace) }
        let value: Substring = lines.last { $0.count > 1 && $0[0] == "tessedit_load_sublangs" }?[1] ?? ""
        // This also drops "~name", which excludes a model, and names that would leave the directory.
        return value.split(separator: "+").flatMap { LanguageSpecification.names(in: String($0)) ?? [] }
    }

    /// The parts of a model that are text, by their index in its table of contents.
    enum TextComponent: Int {
        case settings = 0
        case alphabet = 21
        case version = 23
    }

    /// Up to `componentByteLimit` of a component; empty if the model has none. Nil if the model is missing or damaged.
    static func text(of component: TextComponent, of language: String, in directory: String) -> String? {
        withComponents(of: language, in: directory) { file, offsets in
            let rest = offsets.dropFirst(component.rawValue)
            guard let start = rest.first, start >= 0, let end = rest.dropFirst().first(where: { $0 >= 0 }), end > start,
                fseek(file, Int(start), SEEK_SET) == 0
            else { return "" }
            var bytes = [UInt8](repeating: 0, count: Int(min(end - start, componentByteLimit)))
            let count = fread(&bytes, 1, bytes.count, file)
            return String(decoding: bytes[..<count], as: UTF8.self)
        }
    }

    /// Calls `body` with a model's file and the offsets of its components, which are negative for absent ones and end with the
    /// file's size. Nil if the table of contents is damaged.
    private static func withComponents<Value>(
        of language: String, in directory: String, _ body: (UnsafeMutablePointer<FILE>, [Int64]) -> Value
    ) -> Value? {
        guard let facts = facts(of: language, in: directory),
            let file = fopen(path(of: language, in: directory), "rbe")
        else { return nil }
        defer { fclose(file) }
        var count: Int32 = 0
        guard fread(&count, MemoryLayout<Int32>.size, 1, file) == 1, (1...componentLimit).contains(count) else {
            return nil
        }
        var offsets = [Int64](repeating: 0, count: Int(count))
        guard fread(&offsets, MemoryLayout<Int64>.size, Int(count), file) == Int(count),
            offsets.allSatisfy({ $0 <= facts.byteCount })
        else { return nil }
        return body(file, offsets + [facts.byteCount])
    }

    /// The file of a model.
    package static func path(of language: String, in directory: String) -> String {
        "\(directory)/\(language)\(suffix)"
    }

    /// Names of the models in a directory, and in so many levels of folders below it, sorted.
    private static func models(in directory: String, depth: Int = 0) -> [String] {
        var names: [String] = []
        for name in (try? Files.names(in: directory)) ?? [] {
            if name.hasSuffix(suffix), name.utf8.count > suffix.utf8.count {
                names.append(String(name.dropLast(suffix.count)))
            } else if depth > 0, !name.hasPrefix(".") {
                names += models(in: "\(directory)/\(name)", depth: depth - 1).map { "\(name)/\($0)" }
            }
        }
        return names.sorted()
    }

    /// Debian's names of the script models (ISO 15924 codes).
    private static let scriptCodes = [
        "Arabic": "arab", "Armenian": "armn", "Bengali": "beng", "Canadian_Aboriginal": "cans", "Cherokee": "cher",
        "Cyrillic": "cyrl", "Devanagari": "deva", "Ethiopic": "ethi", "Fraktur": "frak", "Georgian": "geor",
        "Greek": "grek", "Gujarati": "gujr", "Gurmukhi": "guru", "Hangul": "hang", "HanS": "hans", "HanT": "hant",
        "Hebrew": "hebr", "Japanese": "jpan", "Kannada": "knda", "Khmer": "khmr", "Lao": "laoo", "Latin": "latn",
        "Malayalam": "mlym", "Myanmar": "mymr", "Oriya": "orya", "Sinhala": "sinh", "Syriac": "syrc", "Tamil": "taml",
        "Telugu": "telu", "Thaana": "thaa", "Thai": "thai", "Tibetan": "tibt", "Vietnamese": "viet",
    ]
}
