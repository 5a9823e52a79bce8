// Replacing this process with the same program: for a node that restarts itself, and for a command that root runs for the service.

import ClusterModel
import Glibc
import Operations
import SystemPackage
import SystemSupport

enum ProcessImage {
    static func openFiles() -> Set<CInt> {
        let names = (try? Files.names(in: "/proc/self/fd")) ?? []
        // The listing itself had a descriptor, whose number will be used again.
        return Set(names.compactMap { CInt($0) }.filter { fcntl($0, F_GETFD) >= 0 })
    }

    /// Runs this program again with the same arguments and the same process ID, so whoever watches it sees no exit.
    ///
    /// - Parameter inherited: files that this process was given; somebody may watch its life by them.
    static func restart(keeping inherited: Set<CInt>) throws -> Never {
        for file in openFiles().subtracting(inherited) where file > 2 { _ = fcntl(file, F_SETFD, FD_CLOEXEC) }
        var none = sigset_t()
        sigemptyset(&none)
        pthread_sigmask(SIG_SETMASK, &none, nil)
        var arguments = CommandLine.arguments.map { strdup($0) } + [nil]
        execv(Installation.current.executable, &arguments)
        throw OperationError("the node could not restart itself: \(Errno.latest)", hint: "start it manually")
    }

    /// If root runs this command for the service, runs it again as the service's user and does not return. It then sees what
    /// the service sees, and creates nothing that the service cannot use.
    static func dropRoot(for service: SystemService?) throws {
        guard let service, service.caller == .root else { return }
        let name: String = service.userName
        guard initgroups(name, service.group) == 0, setgid(service.group) == 0, setuid(service.user) == 0 else {
            throw OperationError(
                "cannot switch to the service's user \(name): \(Errno.latest.reason)",
                hint: "run the command as \(name)")
        }
        setenv("HOME", service.directory, 1)
        try restart(keeping: [])
    }
}
