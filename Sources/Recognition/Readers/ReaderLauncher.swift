// The child's side of a reader's start: the node's own binary limits and confines itself, and then becomes the reader's program.
// What is given up stays given up.

import CWorkerSandbox
internal import ClusterModel
import FoundationEssentials
import Glibc
import SystemPackage
internal import SystemSupport

/// What a child needs to know to become a reader's program.
struct ReaderLaunch: Codable, Hashable, Sendable {
    var parent: Int32
    var niceness: Int32
    var arguments: [String]
    var isConfined: Bool
    var readable: [String]
}

package enum ReaderLauncher {
    /// First argument of the node's binary that makes it a reader.
    package static let command = "reader"
    private static let descriptorCount: UInt64 = 256

    /// What every interpreter and its libraries read, and nothing else of /etc: the node may run as root.
    private static let systemPaths = [
        "/usr", "/lib", "/lib64", "/bin", "/sbin", "/opt", "/etc/ld.so.cache", "/etc/ld.so.conf", "/etc/ld.so.conf.d",
        "/etc/alternatives", "/etc/localtime", "/etc/passwd", "/etc/nsswitch.conf", "/proc", "/sys/devices/system",
        "/dev/null", "/dev/zero", "/dev/urandom",
    ]

    /// Becomes the program that `argument` describes, with the socket at descriptor 3 as its standard input and output. Ends
    /// the process when that fails, with the reason on standard error.
    package static func run(_ argument: String) -> Never {
        guard let launch = try? JSONDecoder().decode(ReaderLaunch.self, from: Data(argument.utf8)),
            let program = launch.arguments.first
        else { fail("`node \(command)` is started by a node, not by hand", status: 64) }
        guard worker_die_with_parent(launch.parent) == 0 else { exit(71) }
        _ = nice(launch.niceness)
        if launch.isConfined {
            // Of memory a program like Python reserves much more than it uses: the node watches what it uses.
            _ = worker_limit_resources(0, descriptorCount, 0)
        } else {
            worker_raise_oom_score()
        }
        guard dup2(WORKER_SOCKET_DESCRIPTOR, STDIN_FILENO) >= 0, dup2(WORKER_SOCKET_DESCRIPTOR, STDOUT_FILENO) >= 0
        else {
            fail("the fallback engine has no connection to its node", status: 71)
        }
        close(WORKER_SOCKET_DESCRIPTOR)
        if launch.isConfined {
            // As in a worker. A program that is not confined may have children that it ends by this signal.
            signal(SIGTERM, SIG_IGN)
            confine(launch.readable)
        }
        var arguments = launch.arguments.map { strdup($0) } + [nil]
        execv(program, &arguments)
        fail("cannot run \(program): \(Errno.latest)", status: 127)
    }

    private static func confine(_ readable: [String]) {
        var report = worker_sandbox_report()
        let paths = (systemPaths + readable).map { strdup($0) }
        defer { for path in paths { free(path) } }
        let pointers = paths.map { UnsafePointer($0) }
        worker_sandbox_enter_program(pointers, pointers.count, nil, &report)
    }

    private static func fail(_ reason: String, status: CInt) -> Never {
        try? FileDescriptor.standardError.write(all: (reason + "\n").utf8)
        exit(status)
    }
}
