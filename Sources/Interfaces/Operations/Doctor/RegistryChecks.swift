// What `node doctor` checks of seeds that are a bucket prefix or a shared folder.

import ClusterConfiguration
import ClusterModel
import NodeCluster
import OCRClient
import Results

extension Doctor {
    /// Registered nodes that are probed, of each registry.
    private static let probedCount = 3

    /// Lists each registry and probes the nodes that registered last.
    func registries(_ seeds: [String], probe: (any SeedProbe)?) async -> [DoctorFinding] {
        var findings: [DoctorFinding] = []
        let (name, keyFile) = (configuration.cluster.name, configuration.cluster.keyFile)
        for seed in seeds {
            do {
                let (endpoints, otherKeyCount) = try await SeedRegistries.registered(
                    at: seed, cluster: name, dataDirectory: directory, keyFile: keyFile.isEmpty ? nil : keyFile,
                    stores: try StoreAccess.stores(configuration, environment: environment))
                let count = HumanText.count(endpoints.count, "node")
                findings.append(DoctorFinding("seed", .ok, "\(seed): \(count) of cluster \(name) registered"))
                if otherKeyCount > 0 {
                    findings.append(
                        DoctorFinding(
                            "seed", .warn, "\(seed): \(otherKeyCount) more registered with a different cluster key",
                            fix: "copy their key file here if this node should join them"))
                }
                let probed = await ClusterChecks.seeds(
                    endpoints.prefix(Self.probedCount).map(\.description), probe: probe)
                // An entry outlives a machine that was terminated, until another node deletes it.
                findings += probed.map {
                    $0.verdict == .fail ? DoctorFinding("seed", .warn, $0.message, fix: $0.fix) : $0
                }
            } catch {
                findings.append(
                    DoctorFinding(
                        "seed", .fail, "\(seed): \(OperationError(from: error).message)",
                        fix: "the location must exist, and every node must be able to list, write and delete there"))
            }
        }
        return findings
    }
}
