// The node that the package runs as its own user. Commands that root runs for it must leave it able to start.

import ClusterModel
import Glibc
import NodeCluster
import NodeServices
import SystemPackage
import SystemSupport
import Wire

/// The packaged service on this machine.
package struct SystemService: Sendable {
    /// What this process is to the service.
    package enum Caller: Sendable {
        /// Its own user, or another that may write its data directory.
        case owner
        case root
        case other
    }

    package static let configurationDirectory: String = "/etc/ocr-cluster"
    private static let unitDirectories: [String] = ["/etc", "/usr/local/lib", "/usr/lib", "/lib"]
    /// How long to wait for the service to restart. It exceeds the unit's timeouts for stopping and starting.
    private static let restartTimeout: Duration = .seconds(240)

    package let user: UInt32
    package let group: UInt32
    /// Whether systemd starts it.
    package let isManaged: Bool
    package let caller: Caller
}

extension SystemService {
    package var userName: String { UserName.of(user) }
    package var directory: String { DataDirectories.serviceDirectory }

    /// Nil unless `directory` is the service's, and belongs to a user other than root.
    package init?(directory: String = DataDirectories.serviceDirectory) {
        guard DataDirectories.isSame(directory, DataDirectories.serviceDirectory), let status = FileStatus(directory),
            status.owner != 0
        else { return nil }
        let isManaged: Bool =
            FileStatus("/run/systemd/system") != nil
            && Self.unitDirectories.contains { FileStatus($0 + "/systemd/system/ocr-node.service") != nil }
        // Such as a container that has always run as root.
        guard isManaged || FileStatus(directory + "/ledger.sqlite")?.owner != 0 else { return nil }
        self.init(
            user: status.owner, group: status.group, isManaged: isManaged,
            caller: geteuid() == 0 ? .root : access(directory, W_OK) == 0 ? .owner : .other)
    }

    /// Why this process must not run a node in the service's directory; nil if it may, as the service's user.
    package func refusalToStart(isRunning: Bool) -> OperationError? {
        let own = "for a separate node, add --data-dir DIR"
        if caller == .owner { return nil }
        if isRunning {
            return .refused(
                "service", "the service ocr-node is already running in \(directory)",
                hint: "edit \(Self.configurationDirectory)/cluster.conf and restart the service to change it; \(own)")
        }
        if caller == .other {
            return .refused(
                "service", "\(directory) belongs to the service ocr-node", hint: "use sudo to control it; \(own)")
        }
        guard isManaged else { return nil }
        return .refused(
            "service", "\(directory) belongs to the service ocr-node, which is not running",
            hint: "start it with `systemctl start ocr-node`; \(own)")
    }

    /// Installs the key with which the service is to join a cluster, unless it is a member of one.
    ///
    /// - Returns: whether the key is new, so that the service must be restarted; nil if it was not installed.
    package func install(_ key: ClusterKey) throws -> Bool? {
        let path: String = directory + "/cluster.key"
        if (try? KeyFile.read(path)) == key { return false }
        guard ClusterFiles.members(directory: directory).isEmpty else { return nil }
        // Created exclusively, because the service's user could have put a link there.
        let temporary: String = path + "." + String(UInt64.random(in: 0 ... .max), radix: 36)
        do throws(Errno) {
            try Files.createSecret(temporary, key.text + "\n")
            guard lchown(temporary, user, group) == 0, rename(temporary, path) == 0 else { throw .latest }
        } catch {
            unlink(temporary)
            throw OperationError("\(path) cannot be written: \(error.reason)")
        }
        return true
    }

    /// Starts or restarts the service, and returns when it answers.
    package func restart() async throws {
        let process = try? SpawnedProcess(
            "/bin/systemctl", arguments: ["systemctl", "restart", "ocr-node"], output: nil, errors: nil)
        guard try await process?.exitStatus(within: Self.restartTimeout) == 0 else {
            throw OperationError(
                "the service could not be restarted", hint: "see `journalctl -u ocr-node`", kind: .unavailable)
        }
    }
}
