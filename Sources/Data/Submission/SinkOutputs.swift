// Recognises the PDFs that a sink has received, so that no batch takes them for scans: each would get a PDF in turn.
//
// A folder named `pdf` is an output folder if it belongs to a batch of this cluster, or has the `batch.json` of a batch
// with PDFs beside it.
// A sink gets its label before its first PDF, so a lookup that follows the discovery of a PDF never misses it. Nothing is
// therefore remembered from one chunk to the next.

package import ClusterModel
internal import FoundationEssentials
internal import Glibc
internal import Synchronization
internal import SystemSupport

/// Decides which inputs of one submission are the output of a sink.
package struct SinkOutputs: Sendable {
    private static let folderName: [UInt8] = Array("/pdf".utf8)
    private static let slash: UInt8 = UInt8(ascii: "/")
    /// Labels that are fetched from an object store at the same time.
    private static let lookupConcurrency: Int = 16
    private static let labelByteLimit: Int = 4 << 20

    /// The sources that the user has named; nil if every input was named. Output that is named, or whose folder is, is
    /// wanted.
    let named: [[UInt8]]?
    /// The output folders of the cluster's batches.
    package var known: [[UInt8]] = []
    /// That of the batch which takes the inputs. Its files are never wanted.
    package var own: [UInt8]?

    /// The paths among `named` without symbolic links, once they were needed.
    private let resolvedNames = ResolvedNames()

    private final class ResolvedNames: Sendable { let paths: Mutex<Set<[UInt8]>?> = Mutex(nil) }

    package init(named: [[UInt8]]?) { self.named = named }

    /// The output folder of a batch; nil if it has none.
    package static func folder(of batch: Batch) -> [UInt8]? {
        guard let sink = batch.sink, batch.profile.outputs.contains(.pdfLayer) else { return nil }
        return Array("\(sink)/\(batch.id.name)".utf8) + folderName
    }

    /// The folders named `pdf` that contain a source.
    static func candidates(above source: [UInt8]) -> [[UInt8]] {
        source.indices.filter { source[$0] == slash && source[..<$0].suffix(folderName.count) == folderName[...] }
            .map { Array(source[..<$0]) }
    }

    private static func label(beside folder: [UInt8]) -> [UInt8] {
        folder.dropLast(folderName.count) + Array("/\(SinkLabel.name)".utf8)
    }

    /// Beside the label of a batch without PDFs, a folder of that name is the user's own.
    private static func deliversPDFs(label json: [UInt8]) -> Bool {
        let label: SinkLabel? = try? JSONDecoder().decode(SinkLabel.self, from: Data(json))
        return label?.outputs.contains(Profile.Output.pdfLayer.rawValue) == true
    }

    /// False for a file that is named like another kind of image.
    package static func mayBePDF(_ source: [UInt8]) -> Bool {
        String(decoding: source.suffix(4), as: UTF8.self).lowercased() == ".pdf"
            || !ImageFormat.hasExtension(RawPath.name(of: source))
    }

    /// Whether a source is to be left out. All names are spelled the same way.
    ///
    /// - Parameter folders: output folders.
    static func excludes(_ source: [UInt8], folders: Set<[UInt8]>, own: Set<[UInt8]>, named: Set<[UInt8]>?) -> Bool {
        source.indices.contains { end in
            guard source[end] == slash, case let folder = Array(source[..<end]) else { return false }
            if own.contains(folder) { return true }
            guard folders.contains(folder), let named else { return false }
            return !(end...source.count).contains { named.contains(Array(source[..<$0])) }
        }
    }

    // MARK: Folders

    /// Those of some paths on this machine that are to be left out. Blocks.
    package func excluded(paths: [[UInt8]]) -> Set<[UInt8]> {
        let files: [(given: [UInt8], real: [UInt8])] = paths.filter(Self.mayBePDF).map { ($0, Self.resolved($0)) }
        guard !files.isEmpty else { return [] }
        let labelled: [[UInt8]] = Set(
            files.flatMap { Self.candidates(above: $0.given) + Self.candidates(above: $0.real) }
        )
        .filter { Self.isLabel(at: Self.label(beside: $0)) }
        let folders = Set((labelled + known.filter { $0.first == Self.slash }).map(Self.resolved))
        guard files.contains(where: { Self.excludes($0.real, folders: folders, own: [], named: []) }) else { return [] }
        // By identity, because a bind mount is another path to the same folder.
        let identity: FolderIdentity? = own.flatMap { try? FolderFacts.identity(of: $0) }
        let own = folders.filter { folder in
            folder == self.own.map(Self.resolved)
                || identity != nil && (try? FolderFacts.identity(of: folder)) == identity
        }
        let named: Set<[UInt8]>? = resolvedNames.paths.withLock { paths in
            paths = paths ?? self.named.map { Set($0.filter { $0.first == Self.slash }.map(Self.resolved)) }
            return paths
        }
        return Set(files.filter { Self.excludes($0.real, folders: folders, own: own, named: named) }.map(\.given))
    }

    /// A path without symbolic links; the path itself if this machine does not have it.
    private static func resolved(_ path: [UInt8]) -> [UInt8] {
        guard !path.contains(0), let real = CPath.with(path, { realpath($0, nil) }) else { return path }
        defer { free(real) }
        return Array(UnsafeRawBufferPointer(start: real, count: strlen(real)))
    }

    private static func isLabel(at path: [UInt8]) -> Bool {
        // Opening a FIFO of that name would block.
        guard let text = String(validating: path, as: UTF8.self), FileStatus(path)?.isFile == true,
            let json = try? Files.read(text, upTo: labelByteLimit)
        else { return false }
        return deliversPDFs(label: json)
    }

    // MARK: Object stores

    /// Those of some objects that are to be left out.
    ///
    /// - Parameter label: the contents of a small object; nil if there is none.
    package func excluded(objects: [[UInt8]], label: @escaping @Sendable (SourceReference) async throws -> [UInt8]?)
        async throws -> Set<[UInt8]>
    {
        let files: [[UInt8]] = objects.filter(Self.mayBePDF)
        let candidates = Set(files.flatMap(Self.candidates(above:)))
        guard !candidates.isEmpty else { return [] }
        let labelled: [[UInt8]?] = try await candidates.subtracting(known).concurrentMap(limit: Self.lookupConcurrency)
        {
            try await label(SourceReference(bytes: Self.label(beside: $0))).map(Self.deliversPDFs) == true ? $0 : nil
        }
        let (folders, named) = (Set(known + labelled.compactMap(\.self)), named.map { Set($0) })
        return Set(
            files.filter { Self.excludes($0, folders: folders, own: Set([own].compactMap(\.self)), named: named) })
    }
}
