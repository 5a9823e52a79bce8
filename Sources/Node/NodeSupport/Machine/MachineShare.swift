// What of the machine this process may use: cores by affinity, cpuset and quota; memory by the limits of its groups.
//
// Containers, Slurm, systemd and `taskset` give a process less than the machine has. A group's limit holds for all below it, so
// that the tightest on the way from the own group to the root counts.

import ClusterModel
import Glibc
import SystemSupport

/// The cores and the memory that are there for this process.
package struct MachineShare: Hashable, Sendable {
    /// Workers that can compute at the same time: 1 or more.
    package let coreCount: Int
    /// Nil where it cannot be read.
    package let memoryByteCount: Int?
    /// What leaves less than the machine has: "a quota of 1.5 cores", for people; empty where nothing does.
    package let limits: [String]

    /// The memory limit of the control groups; nil if there is none below the machine's memory.
    let groupByteCount: Int?
    /// Whether the kernel kills all processes of the group, the node included, when it runs out of memory. Kubernetes sets this.
    let isKilledAsGroup: Bool

    /// Memory that a worker should have; pages of usual size need 150 to 400 MB.
    package static let workerByteCount = 400_000_000

    /// Workers for which there are cores and memory: 1...`Limits.workerCount`.
    package var workerCount: Int {
        let fitting = memoryByteCount.map { $0 / Self.workerByteCount } ?? .max
        return max(1, min(coreCount, fitting, Limits.workerCount))
    }

    /// What the node process needs besides prefetched images.
    private static let nodeByteCount: Int = 128 << 20
    /// Address space of a worker that takes no memory of its own: shared libraries, and stacks that are never touched.
    private static let mappedByteCount: Int = 192 << 20

    /// The address space that one worker may use under the control group's memory limit; nil if there is no such limit.
    ///
    /// Where exhausting the group's memory would kill the node, the workers get equal shares. Elsewhere the kernel kills only
    /// a worker, so one large page may use what the others leave. It is never too little for an ordinary page.
    package func workerAddressSpace(slotCount: Int, prefetchByteCount: Int) -> Int? {
        guard let groupByteCount else { return nil }
        let available = groupByteCount - Self.nodeByteCount - prefetchByteCount
        let share = isKilledAsGroup ? available / max(1, slotCount) : available
        return max(share, Self.workerByteCount) + Self.mappedByteCount
    }

    /// Asks the kernel.
    package static func current() -> MachineShare { current(root: "", affinity: ProcessorAffinity.coreCount) }

    /// Reads the system's texts.
    ///
    /// - Parameters:
    ///   - root: the folder below which /proc and /sys are; another one than "" for tests.
    ///   - affinity: the number of cores that affinity and cpusets allow, if known.
    package static func current(root: String, affinity: Int?) -> MachineShare {
        let groups = ControlGroups(root: root)
        var limits: [String] = []
        let online = count(ofList: KernelText.read(root + "/sys/devices/system/cpu/online") ?? "")
        var cores = max(1, [affinity, online].compactMap(\.self).min() ?? 1)
        if let online, cores < online { limits.append("affinity or cpuset: \(cores) of \(online) cores") }
        if let quota = groups.coreQuota, quota < Double(cores) {
            // Part of a core more is used by one worker more.
            cores = max(1, Int(quota.rounded(.up)))
            limits.append("quota: \(text(quota)) cores")
        }
        let total = KernelText.read(root + "/proc/meminfo")?.split(separator: "\n").first { $0.hasPrefix("MemTotal:") }
        let machine: Int? = total?.split(whereSeparator: \.isWhitespace).compactMap { Int($0) }.first.map { $0 << 10 }
        let limit = groups.memoryByteCount.flatMap { $0 < machine ?? .max ? $0 : nil }
        if let limit { limits.append("memory limit: \(limit >> 20) MiB") }
        return MachineShare(
            coreCount: cores, memoryByteCount: limit ?? machine, limits: limits, groupByteCount: limit,
            isKilledAsGroup: groups.isKilledAsGroup)
    }

    private static func text(_ cores: Double) -> String {
        let rounded: Double = (cores * 100).rounded() / 100
        return Int(exactly: rounded).map { "\($0)" } ?? "\(rounded)"
    }

    /// Elements of "0-3,8,10-11"; nil for what is no such list.
    package static func count(ofList text: String) -> Int? {
        var count = 0
        for part in text.prefix(while: { !$0.isNewline }).split(separator: ",") {
            let ends = part.split(separator: "-", omittingEmptySubsequences: false).map { Int($0) }
            guard let first = ends[0], let last = ends.count == 1 ? first : ends.count == 2 ? ends[1] : nil,
                0 <= first, first <= last, last < 1 << 20
            else { return nil }
            count += last - first + 1
        }
        return count > 0 ? count : nil
    }
}

/// The control groups of this process, of either version.
struct ControlGroups {
    /// Cores' worth of processor time; nil where there is no quota.
    private(set) var coreQuota: Double?
    /// Nil where there is no limit.
    private(set) var memoryByteCount: Int?
    /// Whether one of them has `memory.oom.group` set.
    private(set) var isKilledAsGroup: Bool = false

    /// A group has no more above it than this.
    private static let depthLimit = 64

    init(root: String) {
        // "4:cpu,cpuacct:/docker/1f", and "0::/user.slice/…" of version 2.
        var paths: [(controllers: Set<Substring>, path: String)] = []
        for line in (KernelText.read(root + "/proc/self/cgroup") ?? "").split(separator: "\n") {
            let parts = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            if parts.count == 3 { paths.append((Set(parts[1].split(separator: ",")), String(parts[2]))) }
        }
        for line in (KernelText.read(root + "/proc/self/mountinfo") ?? "").split(separator: "\n") {
            // Of proc(5): "33 32 0:30 ROOT MOUNTPOINT rw,… - cgroup cgroup rw,cpu".
            let halves = line.split(separator: " - ", maxSplits: 1)
            guard halves.count == 2 else { continue }
            let (mount, kind) = (halves[0].split(separator: " "), halves[1].split(separator: " "))
            guard mount.count >= 5, kind.count >= 3, kind[0] == "cgroup" || kind[0] == "cgroup2" else { continue }
            let options = Set(kind[2].split(separator: ","))
            let isSecond = kind[0] == "cgroup2"
            let own = paths.first { isSecond ? $0.controllers.isEmpty : !$0.controllers.isDisjoint(with: options) }
            guard let own else { continue }
            let mountPoint = root + KernelText.unescaped(mount[4])
            for folder in Self.folders(of: own.path, mounted: KernelText.unescaped(mount[3]), at: mountPoint) {
                if isSecond { readSecond(folder) } else { readFirst(folder) }
            }
        }
    }

    /// A group's folder and those above it, as far as they can be seen. Of a group that is not below what is mounted, as in a
    /// container, that is what is mounted.
    private static func folders(of path: String, mounted top: String, at mountPoint: String) -> [String] {
        let parts = path.split(separator: "/")
        let above = top.split(separator: "/")
        guard !parts.contains(".."), !above.contains(".."), parts.starts(with: above) else { return [mountPoint] }
        let below = parts.dropFirst(above.count)
        return (0...min(below.count, depthLimit)).map {
            ([mountPoint] + below.prefix($0).map(String.init)).joined(separator: "/")
        }
    }

    private mutating func readSecond(_ folder: String) {
        // "200000 100000": microseconds of processor time in each period; "max" is no limit.
        let words = (KernelText.read(folder + "/cpu.max") ?? "").split { $0 == " " || $0 == "\n" }
        if words.count == 2 { note(quota: Double(words[0]), period: Double(words[1])) }
        // Above the first of them the group is slowed down, above the other one its processes are killed.
        for name in ["memory.high", "memory.max"] { note(memory: KernelText.number(folder + "/" + name)) }
        if KernelText.number(folder + "/memory.oom.group") == 1 { isKilledAsGroup = true }
    }

    private mutating func readFirst(_ folder: String) {
        // A quota of -1 is none.
        note(
            quota: KernelText.number(folder + "/cpu.cfs_quota_us").map(Double.init),
            period: KernelText.number(folder + "/cpu.cfs_period_us").map(Double.init))
        note(memory: KernelText.number(folder + "/memory.limit_in_bytes"))
    }

    private mutating func note(quota: Double?, period: Double?) {
        guard let quota, let period, quota > 0, period > 0, quota.isFinite, period.isFinite else { return }
        coreQuota = min(coreQuota ?? .infinity, quota / period)
    }

    private mutating func note(memory: Int?) {
        guard let memory, memory > 0 else { return }
        memoryByteCount = min(memoryByteCount ?? .max, memory)
    }
}

/// Small texts in which the kernel tells of itself.
private enum KernelText {
    private static let byteLimit = 1 << 20

    static func read(_ path: String) -> String? {
        (try? Files.read(path, upTo: byteLimit)).map { String(decoding: $0, as: UTF8.self) }
    }

    static func number(_ path: String) -> Int? {
        read(path).flatMap { Int($0.prefix { !$0.isWhitespace }) }
    }

    /// Blanks and the like stand in lists of mounts as "\040".
    static func unescaped(_ text: Substring) -> String {
        var bytes: [UInt8] = []
        var rest = Array(text.utf8)[...]
        while let byte = rest.popFirst() {
            let digits = rest.prefix(3)
            if byte == UInt8(ascii: "\\"), digits.count == 3,
                let code = UInt8(String(decoding: digits, as: UTF8.self), radix: 8)
            {
                bytes.append(code)
                rest = rest.dropFirst(3)
            } else {
                bytes.append(byte)
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
