// Files that were written a moment ago, to be sent elsewhere.

import ClusterModel
import Submission
import SystemPackage
import SystemSupport

/// The files below a folder, by their paths in it; links are none.
struct FolderFiles {
    private let root: [UInt8]
    /// The entries of the folders on the way down that are still to come. The empty path is the root.
    private var waiting: [[UInt8]] = [[]]

    init(_ root: [UInt8]) { self.root = root + "/".utf8 }

    mutating func next() throws(Errno) -> [UInt8]? {
        while let path = waiting.popLast() {
            guard let status = FileStatus(root + path, followsLinks: false) else { continue }
            if status.isFile { return path }
            guard status.isFolder else { continue }
            waiting += try Files.names(in: root + path).map { path.isEmpty ? $0 : RawPath.join(path, $0) }
        }
        return nil
    }
}
