// Finds the images below a directory, in byte order of their paths.
//
// Invariants:
// - Names never leave the form of bytes; directories are opened relative to their parent (`openat`), so that a long
//   path or a renamed parent does not lead elsewhere.
// - Symbolic links to directories are reported, not followed: a walk ends, and finds every file once.
// - Memory is that of the names of the directories on the way down, not of the tree.
// - Side files (`SideFile`) below the directory are left out, with all that is in such folders.

package import ClusterModel
internal import Glibc
internal import PageFormats

/// What a walk or a list finds.
package enum FoundSource: Hashable, Sendable {
    case file(path: [UInt8], fingerprint: SourceFingerprint)
    /// Not an input.
    case skipped(path: [UInt8], reason: String)
    /// A directory that may hold images, or a file that may be one, and that cannot be read.
    /// `persists`: false for a file that has just vanished.
    case unreadable(path: [UInt8], reason: String, persists: Bool)
}

/// A recursive walk.
package enum DirectoryWalk {
    /// Directories inside each other that are entered.
    package static let depthLimit = 256
    /// Longest path that the system opens (PATH_MAX without its terminator).
    package static let pathByteLimit = 4_095

    /// Walks the directory at an absolute path. A directory that cannot be read is a finding too.
    /// - Parameter enters: asked of each directory, the first one included, before its names are read; false leaves it
    ///   out.
    /// - Parameter found: gets each finding; false ends the walk.
    /// - Returns: false if `found` ended it.
    package static func walk(
        _ path: [UInt8], entering enters: ([UInt8]) -> Bool = { _ in true }, found: (FoundSource) -> Bool
    ) -> Bool {
        let descriptor = CPath.with(path) { open($0, O_RDONLY | O_DIRECTORY | O_CLOEXEC) }
        guard descriptor >= 0 else { return found(.unreadable(path, errno)) }
        return walk(descriptor, path: path, depth: 1, enters, found)
    }

    /// Walks an open directory and closes it.
    private static func walk(
        _ descriptor: CInt, path: [UInt8], depth: Int, _ enters: ([UInt8]) -> Bool, _ found: (FoundSource) -> Bool
    ) -> Bool {
        guard let stream = fdopendir(descriptor) else {
            let code = errno
            close(descriptor)
            return found(.unreadable(path, code))
        }
        defer { closedir(stream) }
        guard enters(path) else { return true }
        let (names, failure) = NameList.read(stream)
        if let failure, !found(.unreadable(path: path, reason: "only partly listed: \(failure)", persists: true)) {
            return false
        }
        return names.order.allSatisfy { index in
            let name: [UInt8] = names[index]
            let full: [UInt8] = RawPath.join(path, name)
            if let finding = source(name, in: descriptor, at: full) { return found(finding) }
            guard depth < depthLimit else {
                return found(
                    .unreadable(path: full, reason: "more than \(depthLimit) directories deep", persists: true))
            }
            let inner = CPath.with(name) { openat(descriptor, $0, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) }
            return inner >= 0 ? walk(inner, path: full, depth: depth + 1, enters, found) : found(.failed(full, errno))
        }
    }

    /// Returns what a directory walk would report for the single file at `path`, or nil if it is a directory.
    static func source(at path: [UInt8]) -> FoundSource? { source(path, in: AT_FDCWD, at: path) }

    private static func source(_ name: [UInt8], in directory: CInt, at full: [UInt8]) -> FoundSource? {
        func skip(_ reason: String) -> FoundSource { .skipped(path: full, reason: reason) }
        func fail(_ reason: String) -> FoundSource { .unreadable(path: full, reason: reason, persists: true) }
        guard full.count <= pathByteLimit else { return fail("the path is too long") }
        if SideFile.kind(RawPath.name(of: name)) != nil { return skip(SkipReason.sideFile) }
        guard var facts = FileFacts.examine(at: name, in: directory, followLinks: false) else {
            return .failed(full, errno)
        }
        if facts.kind == .directory { return nil }
        if facts.kind == .symbolicLink {
            guard let target = FileFacts.examine(at: name, in: directory, followLinks: true) else {
                let code = errno
                let reason = code == ENOENT ? "a broken symbolic link" : FileSystem.reason(code)
                return ImageFormat.hasExtension(name) ? fail(reason) : skip(reason)
            }
            if target.kind == .directory { return skip("a symbolic link to a directory is not followed") }
            facts = target
        }
        guard facts.kind == .regular else { return skip("not a regular file") }
        if !ImageFormat.hasExtension(name) {
            guard let start = FileSystem.firstBytes(of: name, in: directory, count: PageMarkup.headByteCount) else {
                let code = errno
                let hasOtherExtension = RawPath.name(of: name).contains(RawPath.dot)
                return hasOtherExtension ? skip(FileSystem.reason(code)) : .failed(full, code)
            }
            if let reason = SkipReason.of(name, start: start) { return skip(reason) }
        }
        return .file(path: full, fingerprint: facts.fingerprint)
    }
}

/// The names of one directory in one block of memory: a million of them cost their bytes and twelve more each.
private struct NameList {
    private var bytes: [UInt8] = []
    private var starts: [Int] = [0]
    /// Positions in the order of the full paths: a directory sorts as if its name ended with "/".
    private(set) var order: [Int32] = []

    subscript(index: Int32) -> [UInt8] {
        let range = starts[Int(index)]..<starts[Int(index) + 1]
        return Array(bytes[range.lowerBound..<range.upperBound - 1])
    }

    /// Reads and sorts all names but `.` and `..`; says so if the directory broke off.
    static func read(_ stream: OpaquePointer) -> (NameList, failure: String?) {
        var list = NameList()
        var failure: String?
        while true {
            errno = 0
            guard let entry = readdir(stream) else {
                if errno != 0 { failure = FileSystem.reason(errno) }
                break
            }
            guard list.order.count < Int(Int32.max) else {
                failure = "too many names"
                break
            }
            list.append(entry)
        }
        list.sort()
        return (list, failure)
    }

    private mutating func append(_ entry: UnsafeMutablePointer<dirent>) {
        // d_name may be longer than its declared 256 bytes on some file systems: it is read where it lies.
        guard let offset = MemoryLayout<dirent>.offset(of: \.d_name) else { return }
        let name = UnsafeRawPointer(entry).advanced(by: offset).assumingMemoryBound(to: UInt8.self)
        let count = strlen(UnsafeRawPointer(name).assumingMemoryBound(to: CChar.self))
        let slice = UnsafeBufferPointer(start: name, count: count)
        if slice.elementsEqual([RawPath.dot]) || slice.elementsEqual([RawPath.dot, RawPath.dot]) { return }
        bytes.append(contentsOf: slice)
        bytes.append(entry.pointee.d_type == UInt8(DT_DIR) ? RawPath.slash : 0)
        order.append(Int32(starts.count - 1))
        starts.append(bytes.count)
    }

    private mutating func sort() {
        let (bytes, starts) = (bytes, starts)
        bytes.withUnsafeBufferPointer { bytes in
            order.sort { left, right in
                let first = bytes[starts[Int(left)]..<starts[Int(left) + 1]]
                let second = bytes[starts[Int(right)]..<starts[Int(right) + 1]]
                return first.lexicographicallyPrecedes(second)
            }
        }
    }
}

extension FoundSource {
    fileprivate static func unreadable(_ path: [UInt8], _ code: CInt) -> FoundSource {
        .unreadable(path: path, reason: FileSystem.reason(code), persists: code != ENOENT && code != ENOTDIR)
    }

    /// What was deleted during the walk is not an input.
    fileprivate static func failed(_ path: [UInt8], _ code: CInt) -> FoundSource {
        code == ENOENT ? .skipped(path: path, reason: FileSystem.reason(code)) : .unreadable(path, code)
    }
}
