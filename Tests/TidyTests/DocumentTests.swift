// Documents that must keep up with the code.

import ClusterModel
import Foundation
import TestHarness
import Testing

@Suite(.computes) struct DocumentTests {
    @Test func `the changelog has under 500 words a release`() throws {
        for release in try SourceTree.text("CHANGELOG.md").split(separator: "\n## ") {
            #expect(release.split(whereSeparator: \.isWhitespace).count < 500, "\(release.prefix(5))")
        }
    }

    @Test func `every failure code is explained in the reference`() throws {
        let text = try SourceTree.text("docs/reference/failures.md")
        for code in Failure.Code.allCases {
            #expect(text.contains("| `\(code.name)` |"), "docs/reference/failures.md has no row for \(code.name)")
        }
    }

    @Test func `every limit of the model is enforced somewhere`() throws {
        let declaration = #/static let (\w+)/#
        let files = try SourceTree.swift()
        let limits = try #require(files.first { $0.path == "Sources/Core/ClusterModel/Limits.swift" })
        let names = limits.code.compactMap { $0.firstMatch(of: declaration).map { String($0.output.1) } }
        #expect(names.contains("sourceByteCount"))
        let use = #/\bLimits\.(\w+)/#
        let used = files.filter { $0.path != limits.path && $0.mentions("Limits.") }.flatMap { file in
            file.code.flatMap { line in line.matches(of: use).map { String($0.output.1) } }
        }
        for name in Set(names).subtracting(used).sorted() { Issue.record("Limits.\(name) is used nowhere") }
    }

    @Test func `the changelog begins with the current version`() throws {
        let heading = try SourceTree.text("CHANGELOG.md").split(separator: "\n").first {
            $0.hasPrefix("## ") && $0 != "## Unreleased"
        }
        let version = try #require(heading).split(separator: " ")[1]
        #expect(
            try SourceTree.text("Sources/Node/NodeSupport/BuildVersion.swift").contains("String = \"\(version)\"\n"))
    }
}
