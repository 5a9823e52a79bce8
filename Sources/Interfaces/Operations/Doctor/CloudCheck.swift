// `node doctor`: which cloud the machine is on, whence that is known, and whether its notices would be heard.

import CloudMetadata
import ClusterConfiguration
import NodeSupport

extension Doctor {
    /// Asks the metadata service only where a node would: on a recognised cloud, or at a configured address.
    func cloud() async -> DoctorFinding {
        let (settings, machine) = (configuration.cloud, MachineIdentity())
        let metadata: MetadataEndpoint
        do {
            guard let found = try NodeSettings.cloud(settings, environment: environment, machine: machine)?.metadata
            else {
                let why =
                    settings.provider == .none || environment["NODE_CLOUD_PROVIDER"] == "none"
                    ? "interruption notices are disabled"
                    : "no known cloud provider detected: the metadata service is not polled"
                return DoctorFinding("cloud", .ok, why)
            }
            metadata = found
        } catch {
            return DoctorFinding("cloud", failedBy: error)
        }
        let name = "\(metadata.cloud.title) (\(metadata.evidence)), \(metadata.endpoint)"
        var reader = NoticeReader(cloud: metadata.cloud, interval: settings.poll)
        let (changes, _) = await NoticeWatch.round(&reader, MetadataService(metadata), NoticeWatch.systemTime())
        for change in changes {
            switch change {
            case .unanswered(let why):
                return DoctorFinding(
                    "cloud", .warn, "\(name): interruption notices would be missed: \(why)",
                    fix: "enable the metadata service for this machine (EC2: HttpEndpoint enabled, hop limit 2 in "
                        + "containers), or set [cloud] provider = \"none\"")
            case .ends(let notice): return DoctorFinding("cloud", .warn, "\(name): \(notice.reason)")
            case .caution(let text): return DoctorFinding("cloud", .warn, "\(name): \(text)")
            case .cautionWithdrawn, .answeredAgain: continue
            }
        }
        return DoctorFinding("cloud", .ok, "\(name) is reachable; no interruption notice")
    }
}
