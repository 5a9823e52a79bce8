// The project's own files, as text.

import Foundation
import Glibc
import TestHarness

/// The source tree that this test was compiled from.
enum SourceTree {
    static let root = URL(filePath: Checkout.root)

    struct File: Sendable {
        /// Relative to the root: "Sources/Storage/Ledger/Schema.swift".
        let path: String
        let lines: [Substring]
        /// What stands before a line comment. Good enough for words; block comments and texts are not told apart.
        let code: [Substring]
        let text: String

        init(path: String, text: String) {
            self.path = path
            self.text = text
            lines = text.split(separator: "\n", omittingEmptySubsequences: false)
            code = lines.map { line in
                let bytes = line.utf8
                var (index, before) = (bytes.startIndex, UInt8(0))
                while index < bytes.endIndex {
                    let next = bytes.index(after: index)
                    // Not that of an address.
                    if bytes[index] == UInt8(ascii: "/"), before != UInt8(ascii: ":"), next < bytes.endIndex,
                        bytes[next] == UInt8(ascii: "/")
                    {
                        return line[..<index]
                    }
                    (before, index) = (bytes[index], next)
                }
                return line
            }
        }

        /// Whether it stands anywhere, comments included. To look through all lines of all files takes a minute.
        func mentions(_ word: String) -> Bool { strstr(text, word) != nil }

        /// The target's name: the folder under a layer of Sources, or under Tools.
        var target: String {
            path.split(separator: "/").dropFirst(path.hasPrefix("Tools/") ? 1 : 2).first.map(String.init) ?? ""
        }
        var isGenerated: Bool { path.contains("/Generated/") }
    }

    /// Files under `folder` whose names end so, by path. Empty when there is no such folder.
    static func files(in folder: String, suffixes: [String]) throws -> [File] {
        let start = root.appending(path: folder)
        guard let walk = FileManager.default.enumerator(atPath: start.path) else { return [] }
        var files: [File] = []
        for case let name as String in walk where suffixes.contains(where: { name.hasSuffix($0) }) {
            files.append(
                File(
                    path: "\(folder)/\(name)",
                    text: try String(contentsOf: start.appending(path: name), encoding: .utf8)))
        }
        return files.sorted { $0.path < $1.path }
    }

    private static let ownSources = Result {
        try ["Sources", "Tools"].flatMap { try files(in: $0, suffixes: [".swift", ".c", ".cpp", ".h"]) }
    }

    /// All files of the product that compilers read, read once for all tests.
    static func sources() throws -> [File] { try ownSources.get().filter { !$0.isGenerated } }

    /// Those in Swift.
    static func swift() throws -> [File] { try sources().filter { $0.path.hasSuffix(".swift") } }

    static func text(_ path: String) throws -> String {
        try String(contentsOf: root.appending(path: path), encoding: .utf8)
    }
}
