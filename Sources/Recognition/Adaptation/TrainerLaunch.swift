// The start of lstmtraining: this binary enters the sandbox, and then becomes that program (docs/operating/security.md#the-sandbox).

import CWorkerSandbox
import FoundationEssentials
import Glibc
import SystemPackage
import SystemSupport

/// What a child needs to know to become the trainer.
package struct TrainerLaunch: Codable, Sendable {
    /// The first argument of this binary that makes it the trainer.
    package static let command: String = "train-worker"
    /// Where programs and their libraries are.
    private static let systemPaths: [String] = ["/usr", "/lib", "/lib64", "/etc/ld.so.cache", "/dev/null"]
    /// A checkpoint has several copies of the network, with 24 bytes for each weight.
    private static let fileByteLimit: UInt64 = 4 << 30
    private static let descriptorLimit: UInt64 = 64
    private static let cpuSecondsLimit: UInt64 = 6 * 3_600

    var arguments: [String]
    private var parent: Int32 = getpid()
    /// The program and its libraries, besides `systemPaths`.
    private let readable: [String]
    /// Its working directory, and all that it may write.
    let folder: String
    private let isConfined: Bool
    private let memoryLimitBytes: UInt64

    /// Finds lstmtraining in the portable archive, or else in `searchPath` or /usr/bin. Nil if there is none. Blocks.
    package init?(searchPath: String, folder: String, isConfined: Bool, memoryLimitBytes: UInt64) {
        (self.folder, self.isConfined, self.memoryLimitBytes) = (folder, isConfined, memoryLimitBytes)
        let installation: Installation = .current
        let folders: [String] =
            installation.isPortable
            ? [installation.prefix + "/lib/ocr-cluster/runtime"]
            : searchPath.split(separator: ":").map(String.init).filter { $0.hasPrefix("/") } + ["/usr/bin"]
        guard let found = folders.first(where: { access($0 + "/lstmtraining", X_OK) == 0 }) else { return nil }
        let program: String = found + "/lstmtraining"
        arguments = (installation.isPortable ? [found + "/ld.so", "--library-path", "$ORIGIN"] : []) + [program]
        readable = installation.isPortable ? [found] : [program, found + "/../lib"]
    }

    /// Starts the child, which ends with the calling thread.
    func start(log: FileDescriptor) throws -> SpawnedProcess {
        let text = String(decoding: try JSONEncoder().encode(self), as: UTF8.self)
        // With more threads, OpenMP spends most of the CPU time on waiting.
        return try SpawnedProcess(
            Installation.current.executable, arguments: ["node", Self.command, text],
            environment: ["OMP_THREAD_LIMIT": "1", "LC_ALL": "C"], output: log, errors: log)
    }

    /// The child's side of `start`.
    package static func run(_ argument: String) -> Never {
        guard let launch = try? JSONDecoder().decode(Self.self, from: Data(argument.utf8)),
            let program = launch.arguments.first
        else { fail("`node \(command)` is started by `node adapt`, not by hand") }
        guard worker_die_with_parent(launch.parent) == 0, chdir(launch.folder) == 0 else {
            fail("`node adapt` has ended")
        }
        // A limit is refused only where the user's own is lower.
        _ = worker_limit_resources(launch.memoryLimitBytes, descriptorLimit, fileByteLimit)
        _ = worker_limit_cpu_from_now(cpuSecondsLimit)
        if launch.isConfined {
            var report = worker_sandbox_report()
            let paths: [UnsafePointer<CChar>?] = (systemPaths + launch.readable).map { UnsafePointer(strdup($0)) }
            worker_sandbox_enter_program(paths, paths.count, ".", &report)
        }
        execv(program, launch.arguments.map { strdup($0) } + [nil])
        fail("cannot run \(program): \(Errno.latest.reason)")
    }

    private static func fail(_ reason: String) -> Never {
        try? FileDescriptor.standardError.write(all: (reason + "\n").utf8)
        exit(EXIT_FAILURE)
    }
}
