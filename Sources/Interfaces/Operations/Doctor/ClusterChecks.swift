// What `node doctor` checks of the way to other nodes: key, port, seeds, datagrams. Nothing here is changed.

import ClusterModel
import ClusterConfiguration
import Glibc
import NodeCluster
import OCRClient
import Reports
import Results
import SystemPackage
import SystemSupport
import Transport
import Wire

/// Asks seeds for a sign of life. The doctor has no sockets of its own.
protocol SeedProbe: Sendable {
    /// All addresses of "HOST[:PORT]". Throws what is to be said when there are none.
    func addresses(of seed: String) async throws -> [Endpoint]
    /// One sealed ping over UDP.
    func datagram(to endpoint: Endpoint) async -> ProbeOutcome
    /// One call over TCP, with mutual TLS.
    func stream(to endpoint: Endpoint) async -> ProbeOutcome
}

/// Whether a node could listen at an address now.
enum PortState: Hashable, Sendable {
    case free
    /// "TCP" or "UDP", that somebody listens at already.
    case taken(String)
    case unusable(String)
}

enum ClusterChecks {
    private static let keyModes: mode_t = 0o077
    private static let defaultPort: UInt16 = 7_400

    // MARK: Key

    /// The key file: there, a secret, readable, a key.
    static func key(_ configuration: NodeConfiguration, directory: String) -> DoctorFinding {
        let named = configuration.cluster.keyFile
        let path = named.isEmpty ? directory + "/cluster.key" : named
        let keygen = "copy it from another node, or create one with `node keygen \(path)`"
        guard let status = FileStatus(path) else {
            guard errno == ENOENT || errno == ENOTDIR else {
                return DoctorFinding(
                    "key", .fail, "\(path): \(Errno.latest)", fix: "run as the node's user")
            }
            if !named.isEmpty { return DoctorFinding("key", .fail, "\(path) does not exist", fix: keygen) }
            if ClusterFiles.hasKeyring(directory: directory) {
                return DoctorFinding("key", .ok, "the keyring of the data directory")
            }
            let address = configuration.listen.address
            let needsKey =
                address.isEmpty ? !configuration.cluster.seeds.isEmpty : !AddressText.isLoopback(address)
            return needsKey
                ? DoctorFinding(
                    "key", .fail, "\(path) does not exist, and is required to reach other nodes", fix: keygen)
                : DoctorFinding("key", .ok, "not required: the node listens on loopback only")
        }
        guard status.isFile else {
            return DoctorFinding("key", .fail, "\(path) is not a file", fix: keygen)
        }
        do {
            let key = try KeyFile.read(path)
            guard status.permissions & keyModes == 0 else {
                return DoctorFinding(
                    "key", .warn,
                    "\(path) has mode \(String(status.permissions, radix: 8)): other users can read or write it",
                    fix:
                        "chmod 600 \(path); if it may have leaked, rotate it with `node keys` (docs/operating/security.md)"
                )
            }
            return DoctorFinding("key", .ok, "\(path), digest \(key.digest)")
        } catch {
            return DoctorFinding("key", failedBy: error)
        }
    }

    // MARK: Port

    /// The address that a node would listen at, free or held by the node that runs here.
    static func listen(
        _ configuration: NodeConfiguration, directory: String, running: NodeStatus?,
        probe: (String) -> PortState
    ) -> DoctorFinding {
        if let running {
            if let problem = running.addressProblem {
                // Without datagrams a node is slower to notice failures, but works.
                return DoctorFinding(
                    "listen", running.addressLacksOnlyDatagrams ? .warn : .fail,
                    HumanText.printable(problem),
                    fix: "compare [listen] address and advertise with `ip -brief address`, and check the firewall")
            }
            return DoctorFinding("listen", .ok, "held by the running node: \(HumanText.printable(running.address))")
        }
        let hasKey =
            !configuration.cluster.keyFile.isEmpty || access(directory + "/cluster.key", F_OK) == 0
            || ClusterFiles.hasKeyring(directory: directory)
        let configured = configuration.listen.address
        let everywhere = HostAddress.everyInterface(port: defaultPort, seeds: [])
        let address = configured.isEmpty ? (hasKey ? everywhere.description : "127.0.0.1:\(defaultPort)") : configured
        switch probe(address) {
        case .free where address.hasPrefix("0.0.0.0") && !everywhere.isIPv4:
            return DoctorFinding(
                "listen", .warn, "\(address) is IPv4, but this machine has only IPv6 addresses",
                fix: "set [listen] address or --listen to \(everywhere)")
        case .free: return DoctorFinding("listen", .ok, "\(address) is free, TCP and UDP")
        case .taken(let kind):
            return DoctorFinding(
                "listen", .fail, "\(address): another program is using the \(kind) port",
                fix: "stop it (`ss -lntup` shows it), or choose another port with [listen] address or --listen")
        case .unusable(let why):
            return DoctorFinding(
                "listen", .fail, "\(address): \(why)", fix: "use an address of this machine; see `ip -brief address`")
        }
    }

    /// Tries both ports and gives them back.
    static func portState(_ address: String) -> PortState {
        guard let colon = address.lastIndex(of: ":") else { return .unusable("no port") }
        var host = address[..<colon]
        if host.hasPrefix("["), host.hasSuffix("]") { host = host.dropFirst().dropLast() }
        let port = String(address[address.index(after: colon)...])
        for (kind, type) in [("TCP", SOCK_STREAM), ("UDP", SOCK_DGRAM)] {
            var hints = addrinfo()
            hints.ai_flags = AI_PASSIVE
            hints.ai_socktype = CInt(type.rawValue)
            var found: UnsafeMutablePointer<addrinfo>?
            let code = getaddrinfo(String(host), port, &hints, &found)
            guard code == 0, let first = found else { return .unusable(String(cString: gai_strerror(code))) }
            defer { freeaddrinfo(found) }
            let descriptor = socket(first.pointee.ai_family, CInt(type.rawValue) | CInt(SOCK_CLOEXEC.rawValue), 0)
            guard descriptor >= 0 else { return .unusable(Errno.latest.description) }
            defer { close(descriptor) }
            // Connections of an ended node that still linger do not hold the port.
            var isReused: CInt = 1
            if type == SOCK_STREAM {
                setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &isReused, socklen_t(MemoryLayout<CInt>.size))
            }
            if bind(descriptor, first.pointee.ai_addr, first.pointee.ai_addrlen) != 0 {
                return errno == EADDRINUSE ? .taken(kind) : .unusable(Errno.latest.description)
            }
        }
        return .free
    }

    // MARK: Seeds

    /// Each seed at all its addresses, UDP and TCP apart.
    static func seeds(_ seeds: [String], probe: (any SeedProbe)?) async -> [DoctorFinding] {
        guard let probe else {
            let fix: String = "copy that cluster's key to cluster.key in the data directory, or set [cluster] key_file"
            return seeds.map { DoctorFinding("seed", .fail, "\($0) cannot be tested without a cluster key", fix: fix) }
        }
        var findings: [DoctorFinding] = []
        for seed in seeds {
            do {
                let addresses = try await probe.addresses(of: seed)
                for address in addresses {
                    async let stream = probe.stream(to: address)
                    async let datagram = probe.datagram(to: address)
                    findings.append(
                        self.seed(
                            seed, address, stream: await stream, datagram: await datagram,
                            isOnly: addresses.count == 1))
                }
                if addresses.isEmpty { findings.append(DoctorFinding("seed", .fail, "\(seed) cannot be resolved")) }
            } catch {
                findings.append(
                    DoctorFinding(
                        "seed", .fail, "\(seed): \(OperationError(from: error).message)",
                        fix: "check the host name and DNS, or use an IP address"))
            }
        }
        return findings
    }

    private static func seed(
        _ seed: String, _ address: Endpoint, stream: ProbeOutcome, datagram: ProbeOutcome, isOnly: Bool
    ) -> DoctorFinding {
        let shown = address.description == seed ? seed : "\(seed) (\(address))"
        // Where a name has other addresses, one that is silent may be of a network that this machine is not in.
        let bad = isOnly ? DoctorFinding.Verdict.fail : .warn
        switch (stream, datagram) {
        case (.answered(let tcp), .answered(let udp)):
            return DoctorFinding("seed", .ok, "\(shown) is reachable: TCP in \(text(tcp)), UDP in \(text(udp))")
        case (.answered, .silent), (.answered, .refused):
            return DoctorFinding(
                "seed", .warn, "\(shown): reachable over TCP but not UDP\(reason(datagram))",
                fix: "allow UDP port \(address.port) in the firewall or security group, in both directions")
        case (.silent, .answered), (.refused, .answered):
            return DoctorFinding(
                "seed", bad, "\(shown): reachable over UDP but not TCP\(reason(stream))",
                fix: "allow TCP port \(address.port) in the firewall or security group")
        case (.refused(let why), _):
            return DoctorFinding(
                "seed", bad, "\(shown): \(why)",
                fix: "check that a node is running there (`node status`) with the same key (`node keys list`)")
        case (.silent, _):
            return DoctorFinding(
                "seed", bad, "\(shown): unreachable over both TCP and UDP",
                fix: "check that the machine and its node are running, then allow port \(address.port), TCP and UDP")
        }
    }

    private static func reason(_ answer: ProbeOutcome) -> String {
        if case .refused(let why) = answer { " (\(why))" } else { "" }
    }

    private static func text(_ duration: Duration) -> String {
        "\(max(1, Int((duration.inSeconds * 1_000).rounded()))) ms"
    }

    // MARK: Health

    /// Unhealthy members. The check fails on the node that is passed over, and warns on the others.
    static func health(_ status: StatusReport) -> [DoctorFinding] {
        status.nodes.flatMap { node -> [DoctorFinding] in
            let isOwn = node.id == status.answeredBy && node.isPassedOver
            let problems = [StatusProblem(health: node)].compactMap(\.self) + StatusReport.failingMachines(on: [node])
            return problems.map { DoctorFinding("health", isOwn ? .fail : .warn, $0.text, fix: $0.fix) }
        }
    }

    // MARK: Datagrams

    /// What the running node dropped, and the members that datagrams do not reach.
    static func datagrams(_ status: StatusReport) -> [DoctorFinding] {
        var findings: [DoctorFinding] = []
        if let own = status.own {
            if let dropped = StatusReport.droppedText(own) {
                findings.append(DoctorFinding("datagrams", .warn, "dropped since startup: \(dropped)", fix: fix(own)))
            } else {
                findings.append(DoctorFinding("datagrams", .ok, "none dropped"))
            }
            if let refused = StatusReport.refusedText(own) {
                findings.append(
                    DoctorFinding(
                        "connections", .warn, "refused or failed since startup: \(refused)",
                        fix:
                            "wrong key: compare `node keys list` on both sides; otherwise check what connects to this port"
                    ))
            }
            if let malformedRequests = own.malformedRequests, malformedRequests > 0 {
                findings.append(
                    DoctorFinding(
                        "connections", .warn,
                        "\(HumanText.count(malformedRequests, "malformed request")) from other nodes",
                        fix: "compare the versions of all nodes: `node status`"))
            }
        }
        for node in status.nodes where node.datagramsBlocked == true {
            findings.append(
                DoctorFinding(
                    "datagrams", .warn,
                    "\(HumanText.printable(node.name)) (\(HumanText.printable(node.address))): reachable over TCP but not UDP",
                    fix: "allow its UDP port in the firewall or security group, in both directions"))
        }
        return findings
    }

    /// Returns the fix for the most frequent reason why a node drops datagrams. The names of the reasons are those of
    /// docs/operating/troubleshooting.md#dropped-datagrams.
    private static func fix(_ node: NodeStatus) -> String {
        let most = node.droppedDatagrams.max { ($0.value, $1.key) < ($1.value, $0.key) }?.key
        return switch most {
        case "wrong-key", "forged":
            "a node with a different key is sending to this one: compare `node keys list` on both, then copy the key"
        case "wrong-cluster": "a node in another cluster has the same key: give each cluster its own"
        case "protocol": "a node with a different version is sending to this one: compare `node --version`"
        case "replay": "a few duplicates are normal; many may indicate a replay attack or a copied data directory"
        default: "another program is sending to this port, or the network corrupts datagrams"
        }
    }
}
