// Pages that the fast functions read differently from Tesseract's own: kept, so that the fault can be found, and a reason not
// to use them on this node until somebody has looked.

import ClusterModel
import FoundationEssentials
import SystemSupport

/// The folder `engine-cases` of a data directory. Holds for each case the image, and a text that says what it is.
struct EngineMismatchStore: Sendable {
    private let folder: URL

    init(dataDirectory: String) {
        folder = URL(fileURLWithPath: dataDirectory, isDirectory: true).appendingPathComponent("engine-cases")
    }

    /// Why the fast functions are not to be used; nil where there is no case.
    var reason: String? {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []
        guard let name = names.filter({ $0.hasSuffix(".txt") }).min() else { return nil }
        let path = folder.appendingPathComponent(name).path
        return "it has read a page differently: \(path); remove the folder to try again"
    }

    /// Keeps a case. Blocks for as long as writing the image takes.
    ///
    /// - Parameter image: a descriptor of the image's file, whose offset is neither used nor moved.
    func keep(_ assignment: Assignment, image: CInt, engine: String, detail: String) throws {
        try FileManager.default.createDirectory(
            at: folder, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        let name = folder.appendingPathComponent(assignment.key.description)
        let (specification, profile) = (assignment.specification, assignment.profile)
        var lines = [
            "source: \(specification.source.text)", "language: \(specification.language)",
            "pages: \(specification.pages)",
        ]
        lines += Profile.options.map { "\($0.name): \($0.text(profile))" }
        lines += ["engine: \(engine)", "differs: \(detail)"]
        try AtomicFile.replace(name.path + ".txt", with: (lines.joined(separator: "\n") + "\n").utf8)
        // Reading through this path reopens the file, whatever its name is and even if it has been unlinked.
        try AtomicFile.replace(name.path + ".image", with: Files.read("/proc/self/fd/\(image)", upTo: .max))
    }
}
