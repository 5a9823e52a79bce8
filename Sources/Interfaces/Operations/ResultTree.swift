// Finds the output folders and the batches of sinks below a folder, and tells whether a text in them has changed.
//
// Only a file's own change time shows an edit, so every text costs a system call. All processors make those calls, and
// nothing is allocated for a file.

import ClusterModel
import Dispatch
import Glibc
import Results
import Synchronization
import SystemSupport

/// One walk through some folders. Blocks.
struct ResultTree: Sendable {
    /// What some entries of one folder add up to.
    private struct Entries {
        var version: UInt64 = 0
        var folders: [(name: [UInt8], isLink: Bool)] = []
        var error: CInt = 0
    }

    /// About a hundred entries, so that small folders are shared among processors too.
    private static let bufferByteCount: Int = 4 << 10
    /// A file system's own folders, and the work of a run that is in progress.
    private static let ignored: [[UInt8]] = ["lost+found", ".snapshot", ".ocr-unfinished"].map { Array($0.utf8) }

    /// The folders that `run` has written.
    private(set) var runs: Set<String> = []
    private var batches: Set<String> = []
    /// A sentence about each folder that cannot be read.
    private(set) var problems: [String] = []
    /// Changes with every text and record in `runs`; nil if some of them may be behind a symbolic link.
    private(set) var version: UInt64? = 0

    var locations: [String] { runs.union(batches).sorted() }

    init(_ roots: [[UInt8]]) {
        var waiting: [(path: [UInt8], isLink: Bool, isInRun: Bool)] = roots.map { ($0, false, false) }
        while let (path, isLink, wasInRun) = waiting.popLast() {
            let text = String(decoding: path, as: UTF8.self)
            let isRun: Bool = FolderTexts.isOfRun(path)
            let isInRun: Bool = isRun || wasInRun
            // A document may be called like a label.
            let marks: [String] = isInRun ? [SinkOpening.name] : [SinkLabel.name, SinkOpening.name, SinkInventory.name]
            if isRun {
                runs.insert(text)
            } else if marks.contains(where: { FileStatus(path + "/\($0)".utf8) != nil }) {
                batches.insert(text)
                guard isInRun else { continue }
            }
            if isLink {
                if isInRun { version = nil }
                continue
            }
            let entries: Entries = Self.entries(of: path, isInRun: isInRun)
            if entries.error != 0, entries.error != ENOENT {
                problems.append("\(text) cannot be read (\(String(cString: strerror(entries.error))))")
                version = nil
            }
            if isInRun { version = version.map { $0 &+ InventoryHash.of(path, seed: entries.version) } }
            waiting += entries.folders.filter { !Self.ignored.contains($0.name) }.map {
                (path + [UInt8(ascii: "/")] + $0.name, $0.isLink, isInRun)
            }
        }
    }

    private static func entries(of path: [UInt8], isInRun: Bool) -> Entries {
        let folder: CInt = CPath.with(path) { open($0, O_RDONLY | O_DIRECTORY | O_CLOEXEC) }
        guard folder >= 0 else { return Entries(error: errno) }
        defer { close(folder) }
        let all = Mutex(Entries())
        // The kernel gives each entry to one of the threads.
        DispatchQueue.concurrentPerform(iterations: max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN)))) { _ in
            let buffer = UnsafeMutablePointer<CChar>.allocate(capacity: bufferByteCount)
            defer { buffer.deallocate() }
            var (own, position): (Entries, off_t) = (Entries(), 0)
            while case let count = getdirentries(folder, buffer, bufferByteCount, &position), count != 0 {
                guard count > 0 else {
                    own.error = errno
                    break
                }
                add(buffer, count, of: folder, isInRun: isInRun, to: &own)
            }
            all.withLock { [own] in
                ($0.version, $0.error) = ($0.version &+ own.version, max($0.error, own.error))
                $0.folders += own.folders
            }
        }
        return all.withLock { $0 }
    }

    /// Takes `count` bytes of `dirent` records.
    private static func add(
        _ buffer: UnsafeMutablePointer<CChar>, _ count: Int, of folder: CInt, isInRun: Bool, to entries: inout Entries
    ) {
        let nameOffset: Int = MemoryLayout<dirent>.offset(of: \.d_name) ?? 0
        var (offset, status): (Int, stat) = (0, stat())
        while offset < count {
            let entry = UnsafeMutableRawPointer(buffer + offset).assumingMemoryBound(to: dirent.self)
            let (name, type) = (buffer + offset + nameOffset, Int(entry.pointee.d_type))
            offset += Int(entry.pointee.d_reclen)
            let (length, isHidden): (Int, Bool) = (strlen(name), name[0] == 0x2E)
            if isHidden, length == 1 || length == 2 && name[1] == 0x2E { continue }
            let mayBeText: Bool = isInRun && (isHidden || length > 4 && strcmp(name + length - 4, ".txt") == 0)
            guard mayBeText || type != DT_REG else { continue }
            guard fstatat(folder, name, &status, 0) == 0 else {
                // A link may lead nowhere.
                if type != DT_LNK, errno != ENOENT { entries.error = errno }
                continue
            }
            if status.st_mode & S_IFMT == S_IFDIR {
                let bytes = Array(UnsafeRawBufferPointer(start: name, count: length))
                let isLink: Bool =
                    fstatat(folder, name, &status, AT_SYMLINK_NOFOLLOW) == 0 && status.st_mode & S_IFMT == S_IFLNK
                entries.folders.append((bytes, isLink))
            }
            // Every write and every rename sets the change time, and nobody can set it back.
            let time: Int = status.st_ctim.tv_sec &* 1_000_000_000 &+ status.st_ctim.tv_nsec
            entries.version &+= InventoryHash.of(UInt64(status.st_ino), UInt64(UInt(bitPattern: time ^ status.st_size)))
        }
    }
}
