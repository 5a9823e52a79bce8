// A folder that has lost all its files is told from files that were deleted.

import ClusterModel
import Foundation
import TestHarness
import Testing

@testable import ImageSources

@Suite(.computes) struct VanishedFolderTests {
    private func failures(below folder: String) -> [Failure] {
        let files = VanishedFolders()
        return (0..<8).compactMap { number in
            let source = SourceReference(path: "\(folder)/\(number).png")
            guard case .failure(let failure) = files.open(source, maximumBytes: 1_000) else { return nil }
            return failure
        }
    }

    @Test func `an empty mount point is blamed once several files are missing`() throws {
        let folder = try TestDirectory()
        let mount = folder.root + "/mount"
        try FileManager.default.createDirectory(atPath: mount, withIntermediateDirectories: true)
        let found = failures(below: mount + "/box")
        #expect(found.first?.code == .sourceMissing && found.last?.code == .sourceUnreachable)
        let source = SourceReference(path: mount + "/box/7.png")
        #expect(VanishedFolders.folder(blamedBy: try #require(found.last), above: source) == mount)
    }

    @Test func `files that were deleted among others stay missing`() throws {
        let folder = try TestDirectory()
        _ = try folder.write("other.png", [1])
        #expect(failures(below: folder.root).map(\.code) == Array(repeating: .sourceMissing, count: 8))
    }
}
