// What `node doctor` asks of a seed registry. Nothing is written.

import ClusterModel
import ObjectStorage
import Wire

extension SeedRegistries {
    /// The addresses registered for a cluster, newest first, and how many entries were made with an unknown key.
    ///
    /// Throws when the registry cannot be listed or the node has no cluster key.
    package static func registered(
        at seed: String, cluster: String, dataDirectory: String, keyFile: String?, stores: RemoteStores
    ) async throws -> (endpoints: [Endpoint], otherKeyCount: Int) {
        let files = try await open(seed, stores).list(prefix: SeedEntryName.prefix(cluster: cluster))
        guard let keyring = try ClusterFiles.storedKeyring(directory: dataDirectory, file: keyFile) else {
            throw OperationError("there is no cluster key to verify its entries with")
        }
        let readings = files.sorted { $0.writtenSeconds > $1.writtenSeconds }
            .map { SeedEntryName.read($0.name, cluster: cluster, keyring: keyring) }
        let endpoints = readings.compactMap { reading -> Endpoint? in
            if case .entry(_, let endpoint) = reading { endpoint } else { nil }
        }
        return (endpoints, readings.count { $0 == .otherKey })
    }
}
