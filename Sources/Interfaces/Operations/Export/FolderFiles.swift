// Files that were written a moment ago, to be sent elsewhere.

import ClusterModel
import Glibc
import SystemSupport

/// The files below a folder, by their paths in it; links are none.
final class FolderFiles {
    private let root: [UInt8]
    private var folders: [(stream: OpaquePointer, prefix: [UInt8])] = []

    init(_ root: [UInt8]) {
        self.root = root
        enter([])
    }

    deinit { for folder in folders { closedir(folder.stream) } }

    private func enter(_ prefix: [UInt8]) {
        let path = root + [UInt8(ascii: "/")] + prefix
        if let stream = CPath.with(path, { opendir($0) }) { folders.append((stream, prefix)) }
    }

    func next() -> [UInt8]? {
        while let (stream, prefix) = folders.last {
            guard let entry = readdir(stream) else {
                closedir(stream)
                folders.removeLast()
                continue
            }
            let name = withUnsafeBytes(of: &entry.pointee.d_name) { Array($0.prefix { $0 != 0 }) }
            if name == Array(".".utf8) || name == Array("..".utf8) { continue }
            let path = prefix + name
            guard let status = FileStatus(root + [UInt8(ascii: "/")] + path, followsLinks: false) else { continue }
            if status.isFolder { enter(path + [UInt8(ascii: "/")]) }
            if status.isFile { return path }
        }
        return nil
    }
}
