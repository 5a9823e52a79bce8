// What a node does with a data directory that may be a copy (docs/operating/backup.md):
//
// - the node runs elsewhere: this is a copy of it. It becomes a node of its own, with the records that it has;
// - it does not: the disk was moved, or a backup restored. The node goes on with what it has, and gets from the others what it
//   lacks.

import ClusterModel
import Ledger
import Logging
import Membership
import NodeSupport
import Transport

package enum DirectoryCheck {
    /// Checks, before the ledger is opened, whether another running node has this directory's identity. Changes nothing
    /// if none has.
    package static func run(_ options: NodeOptions, _ logger: Logger) async throws {
        let directory = options.dataDirectory
        let before = try ClusterFiles.machine(directory: directory)
        let double = try ClusterFiles.double(directory: directory)
        guard let id = try ClusterFiles.identity(directory: directory),
            let copyEvidence = double.map({ "another process with its identity ran at \($0)" })
                ?? before.flatMap({ MachineFacts.current(directory: directory).copyEvidence(since: $0) }),
            let keyring = try ClusterFiles.storedKeyring(directory: directory, file: options.keyFile)
        else { return }
        // A file that somebody has damaged is no reason not to start.
        let remembered = [double, before?.endpoint].compactMap(\.self).filter { text in
            (try? HostAddress(text, defaultPort: Cluster.defaultPort)) != nil
        }
        let endpoints =
            try await Cluster.resolve(remembered + options.seeds, logger)
            + ClusterFiles.members(directory: directory).map(\.endpoint)
        guard !endpoints.isEmpty else { return }
        logger.info("\(copyEvidence): checking whether node \(id) is running elsewhere")
        let cluster = ClusterIdentity(name: options.clusterName, shardCount: options.layout.count)
        let former: PreviousIdentity
        do throws(TransportFailure) {
            former = try PreviousIdentity(id, cluster: cluster, keyring: keyring)
        } catch {
            throw OperationError(error.message, hint: error.hint)
        }
        let answer = await former.find(through: endpoints)
        await former.close()
        switch answer {
        case .runs(let endpoint): try renounce(options, id, runningAt: endpoint, logger)
        case .isGone:
            logger.info("it is not: this node continues as \(id)")
            try ClusterFiles.write(double: nil, directory: directory)
        case .isUnknown: logger.warning("no node responded: this node continues as \(id)")
        }
    }

    /// Makes the directory that of a new node. The cluster's keys and the addresses of its members stay.
    private static func renounce(
        _ options: NodeOptions, _ id: NodeID, runningAt endpoint: Endpoint, _ logger: Logger
    ) throws {
        do throws(LedgerError) {
            do throws(LedgerError) {
                _ = try LedgerAdoption.takeOver(directory: options.dataDirectory)
            } catch {
                guard error.kind == .corrupt else { throw error }
                try LedgerRenewal.setAside(options, because: error.message, logger)
            }
        } catch {
            throw OperationError(ledger: error)
        }
        try ClusterFiles.forgetIdentity(directory: options.dataDirectory)
        logger.warning(
            """
            the data directory was copied from node \(id), which is running at \(endpoint): this machine gets a new \
            node ID and replicates any data that only it has
            """)
    }
}
