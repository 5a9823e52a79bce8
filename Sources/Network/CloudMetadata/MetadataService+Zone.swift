// The availability zone of a machine, from its cloud's metadata service.

internal import ClusterModel

extension MetadataService {
    /// Asks for the zone, named as Kubernetes names it: "eu-central-1a", "us-central1-a", "westeurope-2".
    ///
    /// Returns nil for an Azure machine that is in no availability zone. Throws if the service does not answer with a zone.
    package func zone() async throws(MetadataError) -> String? {
        switch metadata.cloud {
        case .ec2: return try Self.label(await text(at: "/latest/meta-data/placement/availability-zone"))
        case .gcp:
            // "projects/123456/zones/us-central1-a"
            let path = try await text(at: "/computeMetadata/v1/instance/zone")
            return try Self.label(String(path.split(separator: "/").last ?? ""))
        case .azure:
            let query = "?api-version=2021-02-01&format=text"
            let number = try await text(at: "/metadata/instance/compute/zone" + query)
            guard !number.isEmpty else { return nil }
            let region = try await text(at: "/metadata/instance/compute/location" + query)
            return try Self.label("\(region)-\(number)")
        }
    }

    private func text(at path: String) async throws(MetadataError) -> String {
        let answer = try await get(path)
        guard answer.status == 200 else {
            throw MetadataError(
                "\(metadata.endpoint)\(path.prefix { $0 != "?" }) answered with status \(answer.status)")
        }
        return answer.text
    }

    private static func label(_ text: String) throws(MetadataError) -> String {
        guard isZone(text) else { throw MetadataError("\"\(MetadataLimits.shown(text))\" is not the name of a zone") }
        return text
    }

    /// Whether other nodes accept a text as a zone: letters, digits, '.', '_' and '-', and not too long.
    package static func isZone(_ text: String) -> Bool {
        (1...Limits.memberLabelByteCount).contains(text.utf8.count)
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
    }
}
