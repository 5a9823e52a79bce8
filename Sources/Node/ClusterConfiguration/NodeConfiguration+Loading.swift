// From a file to a configuration: finding it, reading it, checking every key.

import ClusterModel
import Glibc
import SystemPackage
import SystemSupport

extension NodeConfiguration {
    private static let syntaxHint = "the syntax is TOML: key = value, strings in quotes; see cluster.conf.example"

    /// Where a configuration is looked for when nobody names one.
    package static let standardPaths = ["./cluster.conf", "/etc/ocr-cluster/cluster.conf"]
    /// Largest file that is read.
    package static let fileByteCount = 256 << 10
    /// Longest line that is parsed: bounds the depth of dotted keys.
    package static let lineByteCount = 4_096

    /// The file to load: `--config`, else `NODE_CONFIG`, else the first of `standardPaths` that exists, else nil.
    ///
    /// A file that was named is returned whether it exists or not, so that loading it says what is wrong.
    package static func locate(
        flag: String?, environment: [String: String], standardPaths: [String] = standardPaths
    ) -> String? {
        if let flag { return flag }
        if let named = environment["NODE_CONFIG"], !named.isEmpty { return named }
        return standardPaths.first { access($0, F_OK) == 0 }
    }

    /// Reads and checks a file; nil gives the defaults.
    ///
    /// - Parameter environment: its `NODE_QUALITY` is the default of `[ocr] quality`.
    package static func load(path: String?, environment: [String: String] = [:]) throws(ConfigurationError)
        -> NodeConfiguration
    {
        var defaults = NodeConfiguration()
        if let name = environment["NODE_QUALITY"], !name.isEmpty {
            guard let quality = Profile.Quality(rawValue: name) else {
                throw ConfigurationError(path: "NODE_QUALITY", problem: "is not a value of [ocr] quality")
            }
            defaults.ocr.profile.quality = quality
        }
        guard let path else { return defaults }
        return try parse(bytes: read(path), path: path, over: defaults)
    }

    /// Checks the bytes of a file; `path` is for messages.
    package static func parse(bytes: [UInt8], path: String, over defaults: NodeConfiguration = NodeConfiguration())
        throws(ConfigurationError) -> NodeConfiguration
    {
        let (document, lines) = try document(bytes, path: path)
        var reader = ConfigurationReader(path: path, lines: lines, configuration: defaults)
        try reader.apply(document)
        try reader.checkRelations()
        return reader.configuration
    }

    private static func document(
        _ encoded: [UInt8], path: String
    ) throws(ConfigurationError) -> (TOMLValue, LineIndex) {
        let bytes = EncodedText.utf8(encoded)
        var line = 1
        var lineStart = 0
        for (position, byte) in bytes.enumerated() {
            if byte == 0 { throw ConfigurationError(path: path, line: line, problem: "contains a NUL byte") }
            if byte == UInt8(ascii: "\n") {
                line += 1
                lineStart = position + 1
            } else if position - lineStart >= lineByteCount {
                throw ConfigurationError(path: path, line: line, problem: "a line longer than \(lineByteCount) bytes")
            }
        }
        guard let text = String(validating: bytes, as: UTF8.self) else {
            let lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            let wrong = lines.firstIndex { String(validating: $0, as: UTF8.self) == nil }
            throw ConfigurationError(
                path: path, line: wrong.map { $0 + 1 }, problem: "is not UTF-8 text",
                hint: "save the file as UTF-8 in the editor")
        }
        let lines = LineIndex(text)
        if let line = lines.firstMissingKeyLine {
            throw ConfigurationError(path: path, line: line, problem: "a key is expected here", hint: syntaxHint)
        }
        if let line = lines.firstMisfitLine {
            throw ConfigurationError(path: path, line: line, problem: "an unmatched bracket", hint: syntaxHint)
        }
        do throws(TOMLValue.SyntaxError) {
            return (try TOMLValue.parse(text), lines)
        } catch {
            throw ConfigurationError(
                path: path, line: error.line, problem: Suggestion.cut(error.problem), hint: syntaxHint)
        }
    }

    /// The bytes of a file, unchecked.
    package static func read(_ path: String) throws(ConfigurationError) -> [UInt8] {
        if FileStatus(path)?.isFile == false { throw ConfigurationError(path: path, problem: "is not a regular file") }
        let bytes: [UInt8]
        do throws(Errno) {
            bytes = try Files.read(path, upTo: fileByteCount + 1, options: .nonBlocking)
        } catch {
            throw ConfigurationError(
                path: path, problem: "cannot be read: \(error)",
                hint: "check --config, NODE_CONFIG and the file's permissions")
        }
        guard bytes.count <= fileByteCount else {
            throw ConfigurationError(path: path, problem: "is larger than \(fileByteCount) bytes")
        }
        return bytes
    }
}
