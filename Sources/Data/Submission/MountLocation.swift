// Identifies a path on a network file system by the export that it is mounted from. Unlike a device number, that is the
// same on every machine, so a folder gets the same default batch name wherever it is submitted.

internal import ClusterModel
internal import Glibc
import SystemPackage
internal import SystemSupport

/// Finds the file server export that holds a path, from /proc/self/mountinfo.
package enum MountLocation {
    /// The most that is read of the kernel's list.
    private static let listByteLimit: Int = 256 << 20

    /// "server:/export" and the mounted folder in it, for a path on a network file system; nil for one on a disk of this
    /// machine, and where that is not known. Machines that mount the same export at the same path get the same text.
    package static func text(of path: [UInt8]) -> [UInt8]? {
        var facts = stat()
        guard CPath.with(path, { stat($0, &facts) }) == 0 else { return nil }
        // As the C library's macros take a device number apart.
        let number = UInt64(facts.st_dev)
        let device = "\(number >> 8 & 0xFFF | number >> 32 & ~0xFFF):\(number & 0xFF | number >> 12 & ~0xFF)"
        return lines().lazy.compactMap { text(ofLine: String(decoding: $0, as: UTF8.self), device: device) }.first
    }

    /// The mount points below a folder, as paths that begin with it.
    static func points(below folder: [UInt8]) -> Set<[UInt8]> {
        guard let real = CPath.with(folder, { realpath($0, nil) }) else { return [] }
        defer { free(real) }
        let prefix: [UInt8] = UnsafeRawBufferPointer(start: real, count: strlen(real)) + [RawPath.slash]
        let points: [[UInt8]] = lines().compactMap { $0.split(separator: 0x20).dropFirst(4).first }.map { field in
            [("\\040", " "), ("\\011", "\t"), ("\\012", "\n"), ("\\134", "\\")].reduce(Array(field)) {
                $0.replacing($1.0.utf8, with: $1.1.utf8)
            }
        }
        return Set(points.filter { $0.starts(with: prefix) }.map { folder + $0.dropFirst(prefix.count - 1) })
    }

    private static func lines() -> [ArraySlice<UInt8>] {
        ((try? Files.read("/proc/self/mountinfo", upTo: listByteLimit)) ?? []).split(separator: 0x0A)
    }

    /// Reads a line of proc(5)'s mountinfo: "36 35 0:51 /scans /mnt rw shared:1 - nfs4 server:/export rw".
    package static func text(ofLine line: String, device: String) -> [UInt8]? {
        let halves = line.split(separator: " - ", maxSplits: 1)
        guard halves.count == 2 else { return nil }
        let mount = halves[0].split(separator: " ")
        let origin = halves[1].split(separator: " ")
        guard mount.count >= 5, mount[2] == device, origin.count >= 2 else { return nil }
        let server = origin[1]
        guard server.hasPrefix("//") || !server.hasPrefix("/") && server.contains(":") else { return nil }
        return Array("\(server) \(mount[3])".utf8)
    }
}
