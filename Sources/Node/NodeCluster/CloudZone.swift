// The zone of a node that has none configured.
//
// A change of zone moves replicas. So if the metadata service does not answer during a start, the node keeps the zone of its
// previous run (`MachineFacts`).

import CloudMetadata
import Logging
import NodeSupport

/// Takes a node's zone from its cloud.
package enum CloudZone {
    private static let attemptCount: Int = 2
    /// The timeout of one request.
    static let requestTimeout: Duration = .seconds(2)

    /// The options with the cloud's zone. Sends nothing if a zone is configured or the node is on no cloud.
    package static func apply(
        to options: NodeOptions, requestTimeout: Duration = CloudZone.requestTimeout, _ logger: Logger
    ) async -> NodeOptions {
        guard options.zone.isEmpty, let metadata = options.cloud?.metadata else { return options }
        var options = options
        do throws(MetadataError) {
            let zone: String? = try await ask(MetadataService(metadata, timeout: requestTimeout))
            options.zone = zone ?? ""
            if let zone { logger.info("zone \(zone), from the \(metadata.cloud.title) metadata service") }
        } catch {
            let machine = try? ClusterFiles.machine(directory: options.dataDirectory)
            let stored = machine.flatMap { MetadataService.isZone($0.zone) ? $0.zone : nil }
            options.zone = stored ?? ""
            let outcome = stored.map { "keeping zone \($0)" } ?? "starting without a zone; set one with --zone"
            logger.warning("the \(metadata.cloud.title) metadata service gave no zone (\(error.text)): \(outcome)")
        }
        return options
    }

    private static func ask(_ service: MetadataService) async throws(MetadataError) -> String? {
        for _ in 1..<attemptCount {
            do { return try await service.zone() } catch { continue }
        }
        return try await service.zone()
    }
}
