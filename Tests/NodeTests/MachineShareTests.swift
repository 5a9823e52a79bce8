// What a container, a batch system or `taskset` leaves of a machine, from the texts of such machines.

import ClusterConfiguration
import Foundation
@testable import NodeSupport
@testable import Operations
import SystemSupport
import TestHarness
import Testing
import WorkerPool

@testable import node

@Suite(.computes) struct MachineShareTests {
    private final class Machine {
        let root = NSTemporaryDirectory() + "machine-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        let allowed: Int?

        /// - Parameters:
        ///   - allowed: of the process; the machine has 16 cores and 64 GiB.
        ///   - files: by path.
        init(allowed: Int? = 16, _ files: [String: String]) throws {
            self.allowed = allowed
            let standard = [
                "sys/devices/system/cpu/online": "0-15\n",
                "proc/meminfo": "MemTotal:       67108864 kB\nMemFree:  1 kB\n",
                "proc/self/status": "Name:\tnode\nCpus_allowed:\tffff\nCpus_allowed_list:\t0-127\n",
            ]
            for (path, text) in standard.merging(files, uniquingKeysWith: { $1 }) {
                let file = URL(fileURLWithPath: root + "/" + path)
                try FileManager.default.createDirectory(
                    at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
                try Data(text.utf8).write(to: file)
            }
        }

        deinit { try? FileManager.default.removeItem(atPath: root) }

        var share: MachineShare { .current(root: root, affinity: allowed) }
    }

    private static let second = "30 23 0:26 / /sys/fs/cgroup rw,nosuid - cgroup2 cgroup2 rw,nsdelegate\n"

    @Test func `a whole machine is used with all its cores`() throws {
        let machine = try Machine(["proc/self/cgroup": "0::/\n", "proc/self/mountinfo": Self.second])
        #expect(machine.share.coreCount == 16 && machine.share.workerCount == 16)
        #expect(machine.share.memoryByteCount == 64 << 30 && machine.share.limits == [])
    }

    @Test func `affinity and cpusets count`() throws {
        let machine = try Machine(allowed: 3, [:])
        #expect(machine.share.coreCount == 3)
        #expect(machine.share.limits == ["affinity or cpuset: 3 of 16 cores"])
    }

    @Test func `cores that are not online get no workers`() throws {
        #expect(try Machine(allowed: 128, [:]).share.coreCount == 16)
        let environment = ["OMP_NUM_THREADS": "", "OMP_THREAD_LIMIT": ""]
        let scratch = try Machine([:])
        let nproc = CommandResult.run([], program: "/usr/bin/nproc", environment: environment, files: scratch.root)
        #expect("\(ProcessorAffinity.coreCount ?? 0)\n" == nproc.output)
    }

    @Test func `a worker's memory follows the limit of the control group`() throws {
        func limit(_ files: [String: String], slots: Int) throws -> UInt64 {
            let groups = ["proc/self/cgroup": "0::/\n", "proc/self/mountinfo": Self.second]
            let share = try Machine(groups.merging(files) { $1 }).share
            return NodeSettings.workers(NodeConfiguration(), slotCount: slots, tessdata: "", share: share)
                .memoryLimitBytes >> 20
        }
        let container = ["sys/fs/cgroup/memory.max": "\(4 << 30)\n"]
        let pod = container.merging(["sys/fs/cgroup/memory.oom.group": "1\n"]) { $1 }
        #expect(try limit([:], slots: 4) == 4_096)
        #expect(try limit(["sys/fs/cgroup/memory.max": "\(32 << 30)\n"], slots: 4) == 4_096)
        #expect(try limit(container, slots: 4) == 3_904, "the kernel would kill only that worker")
        #expect(try limit(pod, slots: 4) == 1_120, "all four at their limit leave room for the node")
        #expect(try limit(pod, slots: 64) == 573, "an ordinary page always fits")
    }

    @Test func `of nested groups the tightest limit counts, whoever set it`() throws {
        let path = "sys/fs/cgroup/batch.slice"
        var files = [
            "proc/self/cgroup": "0::/batch.slice/job 7/step\n", "proc/self/mountinfo": Self.second,
            "\(path)/cpu.max": "250000 100000\n", "\(path)/memory.max": "max\n", "\(path)/memory.high": "max\n",
            "\(path)/job 7/cpu.max": "max 100000\n", "\(path)/job 7/memory.max": "8589934592\n",
            "\(path)/job 7/step/cpu.max": "800000 100000\n", "\(path)/job 7/step/memory.max": "17179869184\n",
        ]
        var share = try Machine(files).share
        #expect(share.coreCount == 3 && share.memoryByteCount == 8 << 30)
        #expect(share.limits == ["quota: 2.5 cores", "memory limit: 8192 MiB"])
        files["\(path)/job 7/step/cpu.max"] = "5000 100000\n"
        files["\(path)/memory.high"] = "1073741824\n"
        share = try Machine(files).share
        #expect(share.coreCount == 1 && share.workerCount == 1 && share.limits.first == "quota: 0.05 cores")
        #expect(share.memoryByteCount == 1 << 30)
    }

    @Test func `a container sees its own group at the top`() throws {
        // Docker with a namespace of groups, and one that mounts what is above it under another name.
        for own in ["0::/\n", "0::/../../system.slice/docker-1f.scope\n"] {
            let share = try Machine([
                "proc/self/cgroup": own, "proc/self/mountinfo": Self.second,
                "sys/fs/cgroup/cpu.max": "150000 100000\n", "sys/fs/cgroup/memory.max": "1000000000\n",
            ]).share
            #expect(share.coreCount == 2 && share.limits.first == "quota: 1.5 cores")
            #expect(share.workerCount == 2 && share.memoryByteCount == 1_000_000_000)
        }
    }

    @Test func `the first version of groups has a tree for each kind of limit`() throws {
        let mounts = """
            33 32 0:30 / /sys/fs/cgroup/cpu,cpuacct rw - cgroup cgroup rw,cpu,cpuacct
            36 32 0:33 /docker/1f /sys/fs/cgroup/with\\040blank rw - cgroup cgroup rw,memory
            42 32 0:39 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw

            """
        let files = [
            "proc/self/cgroup": "5:memory:/docker/1f/inner\n4:cpu,cpuacct:/slurm/job_1\n1:name=systemd:/\n0::/\n",
            "proc/self/mountinfo": mounts,
            "sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us": "-1\n",
            "sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us": "100000\n",
            "sys/fs/cgroup/cpu,cpuacct/slurm/cpu.cfs_quota_us": "400000\n",
            "sys/fs/cgroup/cpu,cpuacct/slurm/cpu.cfs_period_us": "100000\n",
            "sys/fs/cgroup/cpu,cpuacct/slurm/job_1/cpu.cfs_quota_us": "-1\n",
            "sys/fs/cgroup/with blank/memory.limit_in_bytes": "1200000000\n",
            "sys/fs/cgroup/with blank/inner/memory.limit_in_bytes": "9223372036854771712\n",
        ]
        let share = try Machine(files).share
        #expect(share.coreCount == 4 && share.memoryByteCount == 1_200_000_000)
        #expect(share.workerCount == 3, "there is memory for three")
    }

    @Test func `the doctor divides what the process may use`() throws {
        let share = try Machine(
            allowed: 4,
            [
                "proc/self/cgroup": "0::/\n", "proc/self/mountinfo": Self.second,
                "sys/fs/cgroup/cpu.max": "150000 100000\n", "sys/fs/cgroup/memory.max": "1000000000\n",
            ]
        ).share
        #expect(
            Doctor.cores(share, 2).message
                == "2 workers on 2 cores (affinity or cpuset: 4 of 16 cores; quota: 1.5 cores; memory limit: 953 MiB)")
        #expect(Doctor.memory(share, 2).message == "476 MiB of memory for each of 2 workers")
        #expect(Doctor.memory(share, 3).verdict == .warn && Doctor.cores(share, 3).verdict == .warn)
    }

    @Test func `texts that make no sense limit nothing`() throws {
        let share = try Machine(
            allowed: nil,
            [
                "proc/self/cgroup": "x\n0::/a\n:::::\n", "proc/self/mountinfo": " - \n1 2 3\n" + Self.second,
                "proc/meminfo": "MemTotal: -\n", "sys/fs/cgroup/cpu.max": "0 0\n", "sys/fs/cgroup/a/cpu.max": "nan 1\n",
                "sys/fs/cgroup/memory.max": "-5\n", "sys/fs/cgroup/a/memory.max": "99999999999999999999\n",
            ]
        ).share
        #expect(share.coreCount == 16 && share.memoryByteCount == nil && share.limits == [])
        #expect(MachineShare.current(root: "/nonexistent", affinity: nil).workerCount == 1)
        #expect(MachineShare.current().coreCount >= 1)
    }
}
