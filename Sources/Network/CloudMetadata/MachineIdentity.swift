// Which cloud a machine is of, from what its firmware says (DMI). Nothing is sent to anybody for it: a machine that is
// on no cloud must not knock at a metadata address.

internal import ClusterModel
import Glibc

/// A cloud whose metadata service this node understands.
package enum Cloud: String, Hashable, CaseIterable, Sendable {
    case ec2, gcp, azure

    /// For people: "EC2".
    package var title: String {
        switch self {
        case .ec2: "EC2"
        case .gcp: "GCP"
        case .azure: "Azure"
        }
    }
}

/// The firmware's words about the machine.
package struct MachineIdentity: Hashable, Sendable {
    /// The cloud, and the field and text that told it: `sys_vendor "Amazon EC2"`.
    package struct Recognition: Hashable, Sendable {
        package let cloud: Cloud
        package let evidence: String
    }

    /// Where Linux shows the fields.
    package static let directory = "/sys/class/dmi/id"
    /// Where Linux shows the id that the hypervisor Xen gave the machine.
    package static let hypervisor = "/sys/hypervisor/uuid"

    /// Longest text that is read of one field.
    private static let fieldByteCount = 256
    private static let fields = [
        "sys_vendor", "product_name", "board_vendor", "chassis_asset_tag", "bios_vendor", "bios_version",
    ]
    /// Azure's asset tag; Hyper-V elsewhere has the same vendor and another tag.
    private static let azureTag = "7783-7084-3265-9085-8269-3286-77"

    private let texts: [String: String]
    private let hypervisorID: String?

    /// Reads the fields that are there and readable; the others are empty.
    package init(directory: String = MachineIdentity.directory, hypervisor: String = MachineIdentity.hypervisor) {
        var texts: [String: String] = [:]
        for field in Self.fields { texts[field] = Self.text(at: directory + "/" + field) }
        self.texts = texts
        hypervisorID = Self.text(at: hypervisor)
    }

    /// The machine's cloud; nil when the fields name none.
    package var recognition: Recognition? {
        // Azure first: its tag is its alone. The vendors' own words are compared whole, never searched in a text that
        // anybody may have written.
        let amazon: String? = ["sys_vendor", "board_vendor", "bios_vendor"].compactMap { evidence($0, "Amazon EC2") }
            .first
        let signs: [(Cloud, String?)] = [
            (.azure, evidence("chassis_asset_tag", Self.azureTag)), (.ec2, amazon ?? amazonXen),
            (.gcp, evidence("product_name", "Google Compute Engine")),
        ]
        return signs.compactMap { cloud, evidence in evidence.map { Recognition(cloud: cloud, evidence: $0) } }.first
    }

    /// EC2's older types (t2, m4, c4, r4, i3, …) run under Xen, whose firmware names no cloud: Amazon's builds of it have a
    /// version like "4.2.amazon", and give machines ids that begin with "ec2".
    private var amazonXen: String? {
        guard texts["sys_vendor"] ?? "Xen" == "Xen" else { return nil }
        if let version = texts["bios_version"] {
            // One of 4,096 ids of any other Xen begins so, too.
            return version.hasSuffix(".amazon") ? "bios_version \"\(version)\"" : nil
        }
        guard let id = hypervisorID?.lowercased(), id.hasPrefix("ec2") else { return nil }
        return "hypervisor uuid \"\(id.prefix(8))…\""
    }

    private func evidence(_ field: String, _ wanted: String) -> String? {
        texts[field] == wanted ? "\(field) \"\(wanted)\"" : nil
    }

    private static func text(at path: String) -> String? {
        // O_NONBLOCK: whatever stands there must not make a node wait.
        let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var buffer = [UInt8](repeating: 0, count: fieldByteCount)
        let count = read(file, &buffer, buffer.count)
        guard count > 0 else { return nil }
        return String(decoding: buffer[..<count], as: UTF8.self).trimmed
    }
}

/// The cloud that this machine runs in, and the address of that cloud's instance metadata service.
package struct MetadataEndpoint: Hashable, Sendable {
    package let cloud: Cloud
    /// "http://169.254.169.254": scheme, host and perhaps a port, no path.
    package let endpoint: String
    /// Whence the cloud is known, for people.
    package let evidence: String

    /// Where every cloud serves its metadata: a link-local address, reachable from the machine alone.
    package static let standardEndpoint = "http://169.254.169.254"

    package init(cloud: Cloud, endpoint: String = MetadataEndpoint.standardEndpoint, evidence: String) {
        self.cloud = cloud
        self.endpoint = endpoint
        self.evidence = evidence
    }

    /// Chooses the metadata service to use. Returns nil outside a cloud, so that nothing is sent to a metadata address.
    ///
    /// - Parameters:
    ///   - named: what the operator says the cloud is; nil recognises it.
    ///   - endpoint: what the operator says the address is; nil takes the standard one, where there is a cloud.
    package static func find(named: Cloud?, endpoint: String?, machine: MachineIdentity) -> MetadataEndpoint? {
        if let named {
            return MetadataEndpoint(cloud: named, endpoint: endpoint ?? standardEndpoint, evidence: "configuration")
        }
        guard let found = machine.recognition else { return nil }
        return MetadataEndpoint(cloud: found.cloud, endpoint: endpoint ?? standardEndpoint, evidence: found.evidence)
    }
}
