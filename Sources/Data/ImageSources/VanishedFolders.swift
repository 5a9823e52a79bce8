// Tells a folder that is unavailable, as when its mount drops, from files that were deleted.

package import ClusterModel
import Glibc
import Synchronization
import SystemPackage
internal import SystemSupport

/// Opens this node's own files. Several failures below one folder that is missing, unreadable or without any such file make
/// that folder unavailable: its jobs wait instead of failing.
package final class VanishedFolders: Sendable {
    /// Different files that must fail below a folder, with no success in between.
    private static let fileCount: Int = 5
    private static let folderCount: Int = 1_024
    /// Entries of a folder that are searched for another file of the same type.
    private static let entryCount: Int = 1_000
    private static let slash: UInt8 = UInt8(ascii: "/")

    private let failed = Mutex<[[UInt8]: Set<SourceReference>]>([:])

    init() {}

    /// The folder that a failure of `open` blames, also after another node has passed it on.
    package static func folder(blamedBy failure: Failure, above source: SourceReference) -> String? {
        guard source.isPath else { return nil }
        var path = parent(of: source.bytes)
        while !path.isEmpty {
            let name = SourceReference(bytes: path).text
            if failure.detail.contains(complaint(about: name)) { return name.hasPrefix("/") ? name : nil }
            path = parent(of: path)
        }
        return nil
    }

    /// As `FileSource.openFile`, but `sourceUnreachable` for the files of an unavailable folder.
    func open(_ source: SourceReference, maximumBytes: Int) -> Result<OpenFile, Failure> {
        let result = FileSource.openFile(source, maximumBytes: maximumBytes)
        guard case .failure(let failure) = result else {
            failed.withLock { failed in
                if !failed.isEmpty { failed = failed.filter { !source.bytes.starts(with: $0.key + [Self.slash]) } }
            }
            return result
        }
        guard failure.code == .sourceMissing || failure.code == .sourceUnreadable, source.isPath,
            let (folder, reason) = Self.suspect(above: source.bytes)
        else { return result }
        let isUnavailable: Bool = failed.withLock { failed in
            if failed[folder] == nil, failed.count >= Self.folderCount { failed = [:] }
            if failed[folder, default: []].count < Self.fileCount { failed[folder, default: []].insert(source) }
            return failed[folder, default: []].count >= Self.fileCount
        }
        guard isUnavailable else { return result }
        let text = Self.complaint(about: SourceReference(bytes: folder).text)
        return .failure(Failure(.sourceUnreachable, "\(text) (\(reason))"))
    }

    private static func complaint(about folder: String) -> String { "the folder \(folder) is unavailable" }

    private static func parent(of path: [UInt8]) -> [UInt8] { Array(path.prefix(path.lastIndex(of: slash) ?? 0)) }

    /// The highest folder above a file that has lost its contents, and how; nil if the file's own folder looks intact.
    private static func suspect(above file: [UInt8]) -> (folder: [UInt8], reason: String)? {
        var found: (folder: [UInt8], reason: String)?
        var folder = parent(of: file)
        while !folder.isEmpty {
            let path: [CChar] = folder.map { CChar(truncatingIfNeeded: $0) } + [0]
            guard let stream = opendir(path) else {
                let number = errno
                // A folder may be searchable without being listable.
                if number == EACCES, access(path, X_OK) == 0 { return found }
                found = (folder, Errno(rawValue: number).description)
                folder = parent(of: folder)
                continue
            }
            defer { closedir(stream) }
            let name = file.dropFirst(folder.count + 1)
            let suffix: [UInt8] =
                found == nil ? name.lastIndex(of: UInt8(ascii: ".")).map { Array(name[$0...]) } ?? [] : []
            return hasEntry(stream, endingIn: suffix) ? found : (folder, "its files have vanished")
        }
        return found
    }

    private static func hasEntry(_ stream: OpaquePointer, endingIn suffix: [UInt8]) -> Bool {
        for _ in 0..<entryCount {
            guard let entry = readdir(stream) else { return false }
            let name: [UInt8] = withUnsafeBytes(of: &entry.pointee.d_name) { Array($0.prefix { $0 != 0 }) }
            if name.first != UInt8(ascii: "."), name.suffix(suffix.count).elementsEqual(suffix) { return true }
        }
        return true
    }
}
