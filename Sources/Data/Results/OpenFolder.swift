// The folders and files that exports write through descriptors, so that long paths and renamed parents do no harm.

import ClusterModel
internal import Glibc

/// A folder that is closed and unlocked with its last reference.
final class OpenFolder {
    let descriptor: CInt
    /// The folder of the last document: the next one is most often in it as well.
    private var cached: (components: [[UInt8]], folder: OpenFolder)?

    /// - Parameters:
    ///   - parent: the folder that `path` is in. A link in it is not followed.
    ///   - failure: what an error says.
    init(_ path: [UInt8], in parent: OpenFolder? = nil, failure: @autoclosure () -> String) throws(ExportError) {
        let flags: CInt = O_RDONLY | O_DIRECTORY | O_CLOEXEC | (parent == nil ? 0 : O_NOFOLLOW)
        let opened: CInt = CPath.with(path) { openat(parent?.descriptor ?? AT_FDCWD, $0, flags) }
        guard opened >= 0 else { throw .system(failure()) }
        descriptor = opened
    }

    deinit { OutputFile.release(descriptor) }

    /// A folder below this one, made where it is missing.
    ///
    /// - Parameter failure: what an error says about a component.
    func folder(_ components: [[UInt8]], permissions: mode_t = 0o777, failure: ([UInt8]) -> String)
        throws(ExportError) -> OpenFolder
    {
        if let cached, cached.components == components { return cached.folder }
        cached = nil
        var current: OpenFolder = self
        for component in components {
            CPath.with(component) { _ = mkdirat(current.descriptor, $0, permissions) }
            current = try OpenFolder(component, in: current, failure: failure(component))
        }
        if !components.isEmpty { cached = (components, current) }
        return current
    }

    /// Whether nothing has a name, not even a link. False, with errno set, if that is unknown.
    func lacks(_ name: [UInt8]) -> Bool {
        CPath.with(name) { faccessat(descriptor, $0, F_OK, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT }
    }

    /// Renames one of its files. Returns false, with errno set, if that fails.
    func move(_ file: String, to name: [UInt8], in target: OpenFolder) -> Bool {
        CPath.with(name) { renameat(descriptor, file, target.descriptor, $0) == 0 }
    }
}

/// A file that is being written in an open folder, where it replaces any earlier one. It is closed with its last reference.
final class NewFile {
    let descriptor: CInt
    private let name: String
    private(set) var digest = StreamDigest()

    /// - Parameter name: for messages.
    init(_ file: String, in folder: OpenFolder, name: String? = nil) throws(ExportError) {
        let opened: CInt = openat(folder.descriptor, file, O_RDWR | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0o666)
        guard opened >= 0 else { throw .system("\(name ?? file) cannot be written") }
        (descriptor, self.name) = (opened, name ?? file)
    }

    deinit { close(descriptor) }

    func write(_ bytes: [UInt8]) throws(ExportError) {
        digest.update(bytes)
        try OutputFile.writeAll(bytes, to: descriptor, name: Array(name.utf8))
    }
}
