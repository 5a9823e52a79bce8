// What the index of an export says about the files that it has written. Only that can tell a person's edits from the lines
// of a reading that a second pass has replaced since.

import ClusterModel
import enum Coordination.NextEpoch
import FoundationEssentials
import OCRClient
import Results
import SystemPackage
import SystemSupport

/// The indexes in and above the folders of edited files.
struct ExportedFiles: Sendable {
    /// A line of `index.jsonl`.
    struct Entry: Decodable, Sendable {
        let file: String?
        let job: String
        let reading: String?
        let corrected: Bool?
        let fileSha256: String?
    }

    private static let indexByteLimit: Int = 1 << 30

    private var folders: Set<Substring> = []
    /// By absolute path.
    private(set) var entries: [String: [Entry]] = [:]

    /// Reads the indexes that may list a file. A line that is not one of ours says nothing. Blocks.
    mutating func readIndexes(above path: String) throws {
        var folder: Substring = path[...]
        while let slash = folder.lastIndex(of: "/"), folders.insert(folder[..<slash]).inserted {
            folder = folder[..<slash]
            let index: [UInt8]
            do throws(Errno) {
                index = try Files.read("\(folder)/index.jsonl", upTo: Self.indexByteLimit, options: .nonBlocking)
            } catch {
                if error == .noSuchFileOrDirectory { continue }
                throw OperationError(
                    "cannot read \(folder)/index.jsonl: \(error)",
                    hint: "make it readable: it tells your edits from an earlier reading")
            }
            let decoder = JSONDecoder()
            decoder.keyDecodingStrategy = .convertFromSnakeCase
            for line in index.split(separator: 0x0A) {
                guard let entry = try? decoder.decode(Entry.self, from: Data(line)), let file = entry.file else {
                    continue
                }
                entries["\(folder)/\(file)", default: []].append(entry)
            }
        }
    }
}

extension [ExportedFiles.Entry] {
    /// Whether a file still has the bytes that were exported. Blocks.
    func match(_ path: SourceReference) -> Bool {
        guard let exported = first?.fileSha256, let prefix = UInt64(exported.prefix(16), radix: 16) else {
            return false
        }
        return RunSelection.checksum(of: path) == prefix
    }

    /// Whether the file was exported from a job's present reading. If no index tells, the job must have had no other.
    func fit(_ job: EditableJob) -> Bool {
        let readings: [String] = compactMap(\.reading)
        guard readings.isEmpty else { return readings.contains(job.result.readingID) }
        return !NextEpoch.hasRestarted(job.epoch) && !NextEpoch.isImproved(job.epoch)
    }

    /// Whether one of the jobs has been read again since the export.
    func predate(_ jobs: [EditableJob]) -> Bool {
        contains { entry in
            jobs.contains { $0.id == entry.job && $0.result.readingID != entry.reading ?? $0.result.readingID }
        }
    }
}
