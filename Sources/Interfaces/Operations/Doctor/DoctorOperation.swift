// Is everything there that a node needs? Each finding is ok, a warning or a failure, with its fix.

import ClusterConfiguration
import ClusterModel
import Dashboard
import FoundationEssentials
import Glibc
import NodeCluster
import NodeEngine
import NodeSupport
import OCR
import OCRClient
import Reports
import Results
import SystemSupport
import WorkerPool

/// The result of one check.
package struct DoctorFinding: Encodable, Sendable {
    package enum Verdict: String, Encodable, Sendable { case ok, warn, fail }
    package let check: String
    package let verdict: Verdict
    package let message: String
    /// How to fix what the check found; empty if nothing needs doing. Its JSON key is "cure".
    package let fix: String

    private enum CodingKeys: String, CodingKey {
        case check, verdict, message
        case fix = "cure"
    }

    init(_ check: String, _ verdict: Verdict, _ message: String, fix: String = "") {
        self.check = check
        self.verdict = verdict
        self.message = message
        self.fix = fix
    }

    /// A check that an error has failed.
    init(_ check: String, failedBy error: any Error) {
        let failure = OperationError(from: error)
        self.init(check, .fail, failure.message, fix: failure.hint)
    }
}

/// The results of all checks.
package struct DoctorReport: Encodable, Sendable {
    package let findings: [DoctorFinding]
    /// Whether no check failed.
    package let healthy: Bool
}

extension OperationContext {
    /// Checks this machine. Changes nothing but the self-test cache; a broken configuration is a finding.
    ///
    /// - Parameters:
    ///   - seeds: nodes to probe; empty for the configured ones.
    ///   - sources: URLs that must be readable.
    ///   - dataDirectory: nil for the configured one.
    package func doctor(seeds: [String], sources: [String], dataDirectory: String?) async -> DoctorReport {
        var findings: [DoctorFinding] = []
        let path = NodeConfiguration.locate(flag: configurationFile, environment: environment)
        var configuration = NodeConfiguration()
        do throws(ConfigurationError) {
            configuration = try .load(path: path, environment: environment)
            findings.append(DoctorFinding("configuration", .ok, path ?? "no file; using the defaults"))
        } catch {
            findings.append(DoctorFinding("configuration", failedBy: error))
        }
        let directory = DataDirectories.locate(flag: dataDirectory, environment: environment, configuration)
        let doctor = Doctor(configuration: configuration, directory: directory, environment: environment)
        findings += await doctor.findings(seeds: seeds, sources: sources)
        return DoctorReport(findings: findings, healthy: !findings.contains { $0.verdict == .fail })
    }
}

/// Runs the checks in the order of the report.
struct Doctor {
    let configuration: NodeConfiguration
    let directory: String
    let environment: [String: String]

    /// Below this a ledger soon has no room.
    private static let lowDiskBytes: Int = 1 << 30

    func findings(seeds: [String], sources: [String]) async -> [DoctorFinding] {
        var findings: [DoctorFinding] = []
        let running = await Self.status(directory)
        if let service = SystemService(directory: directory), service.caller == .other {
            findings.append(OwnerChecks.foreign(service, isReachable: running != nil, hasSeeds: !seeds.isEmpty))
            findings += running.map { ClusterChecks.datagrams($0) + ClusterChecks.health($0) } ?? []
        } else {
            findings += [disk()] + OwnerChecks.files(in: directory) + [await node()]
            findings += await cluster(named: seeds, running)
            findings.append(webPage(running?.own))
        }
        findings.append(await cloud())
        findings += await stores(reading: sources)
        findings.append(clock())
        let share = MachineShare.current()
        let slots = configuration.workerCount(cores: share.workerCount)
        findings.append(Self.cores(share, slots))
        findings.append(Self.memory(share, slots))
        findings.append(files(slots))
        findings += await recognition()
        findings.append(await AcceleratorCheck.finding(environment: environment))
        if let problem = configuration.defaultReaderProblem {
            findings.append(DoctorFinding("default reader", .warn, problem, fix: "remove [ocr] reader"))
        }
        findings += await readers(
            ReaderSettings.definitions(configuration, dataDirectory: directory, slots: slots, share: share))
        return findings
    }

    // MARK: Checks

    /// Where the web page is, and whether its tokens can be used.
    private func webPage(_ running: NodeStatus?) -> DoctorFinding {
        if let address = running?.webAddress {
            return DoctorFinding(
                "web page", .ok, "the running node serves it at \(HumanText.printable(address))")
        }
        do {
            guard let settings = try WebAccess.settings(flag: nil, configuration, directory: directory) else {
                let way =
                    SystemService(directory: directory) == nil
                    ? "use `node start --http`" : "set [http] listen and restart the service"
                return DoctorFinding("web page", .ok, "not enabled; \(way)")
            }
            return DoctorFinding("web page", .ok, settings.address)
        } catch {
            return DoctorFinding("web page", failedBy: error)
        }
    }

    /// Whether the data directory, or the nearest directory above it that exists, can be written and has room.
    private func disk() -> DoctorFinding {
        var existing = directory
        while access(existing, F_OK) != 0, existing != "/" {
            existing = URL(fileURLWithPath: existing).deletingLastPathComponent().path
        }
        guard access(existing, W_OK) == 0 else {
            return DoctorFinding(
                "disk", .fail, "\(existing) is not writable by this user",
                fix: "chown it, or choose another --data-dir")
        }
        if let warning = NetworkFileSystem.warning(about: existing) {
            return DoctorFinding("disk", .warn, warning, fix: NetworkFileSystem.advice)
        }
        guard let space = DiskSpace(below: existing) else {
            return DoctorFinding("disk", .warn, "cannot determine the free space in \(existing)")
        }
        let text = "\(space.free >> 20) MiB free in \(existing)"
        return space.free < Self.lowDiskBytes
            ? DoctorFinding("disk", .warn, text, fix: "free up disk space: each page needs 2 to 10 KiB")
            : DoctorFinding("disk", .ok, text)
    }

    private func files(_ slots: Int) -> DoctorFinding {
        if let complaint = FileLimit.complaint(slots: slots) {
            return DoctorFinding("files", .fail, complaint.message, fix: complaint.hint)
        }
        return DoctorFinding("files", .ok, "up to \(FileLimit.raise()) open files")
    }

    /// What the node of the directory says; nil where none answers, which the check of the node itself tells.
    static func status(_ directory: String) async -> StatusReport? {
        try? await NodeClient.with(dataDirectory: Array(directory.utf8)) { admin in
            try await admin.within(.seconds(10)).status()
        }
    }

    /// Key, port, seeds, and what the running node says of its network.
    private func cluster(named: [String], _ status: StatusReport?) async -> [DoctorFinding] {
        let cluster = configuration.cluster
        // Those that are named, else those of the file, else those that the node was last told to join.
        let seeds: [String] = [named, cluster.seeds].first { !$0.isEmpty } ?? ClusterFiles.seeds(directory: directory)
        // Nil where there is no key to ask with.
        let probe: ClusterProbe? = try? ClusterProbe(
            dataDirectory: directory, keyFile: cluster.keyFile.isEmpty ? nil : cluster.keyFile,
            clusterName: cluster.name,
            shardCount: cluster.shardCount)
        let hosts = await ClusterChecks.seeds(seeds.filter { !SeedRegistries.isRegistry($0) }, probe: probe)
        let registered = await registries(seeds.filter(SeedRegistries.isRegistry), probe: probe)
        return [
            ClusterChecks.key(configuration, directory: directory),
            ClusterChecks.listen(
                configuration, directory: directory, running: status?.own, probe: ClusterChecks.portState),
        ] + hosts + registered + (status.map { ClusterChecks.datagrams($0) + ClusterChecks.health($0) } ?? [])
    }

    private func node() async -> DoctorFinding {
        if let process = await NodeClient.processID(dataDirectory: directory) {
            return DoctorFinding("node", .ok, "a node is running at \(directory) (pid \(process))")
        }
        guard SystemService(directory: directory)?.isManaged == true else {
            return DoctorFinding("node", .ok, "no node is running at \(directory)")
        }
        return DoctorFinding("node", .warn, "the service is not running", fix: "see `systemctl status ocr-node`")
    }

    /// Certificates and reports need a clock that is not absurd; nothing else does.
    private func clock() -> DoctorFinding {
        let year = Calendar(identifier: .gregorian).component(.year, from: Date())
        return year < 2025
            ? DoctorFinding(
                "clock", .warn, "the system clock is set to the year \(year)", fix: "enable time synchronisation (NTP)"
            )
            : DoctorFinding("clock", .ok, "\(Date().formatted(.iso8601))")
    }

    static func cores(_ share: MachineShare, _ slots: Int) -> DoctorFinding {
        let limits = share.limits.isEmpty ? "" : " (\(share.limits.joined(separator: "; ")))"
        let text = "\(HumanText.count(slots, "worker")) on \(HumanText.count(share.coreCount, "core"))\(limits)"
        return slots > share.coreCount
            ? DoctorFinding(
                "cores", .warn, text, fix: "more workers than cores do not increase throughput: lower `workers`")
            : DoctorFinding("cores", .ok, text)
    }

    static func memory(_ share: MachineShare, _ slots: Int) -> DoctorFinding {
        guard let memory = share.memoryByteCount else {
            return DoctorFinding("memory", .warn, "cannot determine this machine's memory")
        }
        let each = memory / slots
        let text = "\(each >> 20) MiB of memory for \(slots == 1 ? "1 worker" : "each of \(slots) workers")"
        return each < MachineShare.workerByteCount
            ? DoctorFinding("memory", .warn, text, fix: "start fewer workers (--workers)")
            : DoctorFinding("memory", .ok, text)
    }

    private func recognition() async -> [DoctorFinding] {
        let tessdata: String
        do { tessdata = try NodeSettings.tessdata(configuration) } catch {
            return [DoctorFinding("languages", failedBy: error)]
        }
        var findings: [DoctorFinding] = []
        let workers = NodeSettings.workers(configuration, slotCount: 1, tessdata: tessdata)
        let languages = InstalledLanguages(workers)
        if let complaint = languages.complaint(about: configuration.ocr.language, models: .fast) {
            findings.append(DoctorFinding("languages", .fail, complaint.message, fix: complaint.hint))
        } else {
            findings.append(
                DoctorFinding("languages", .ok, "\(languages.installed().joined(separator: " ")) in \(tessdata)"))
        }
        findings += betterModels(beside: tessdata)
        findings.append(orientation(languages))
        let (language, isBest) = (configuration.ocr.language, configuration.profile.needsLineModel)
        findings += await BlockingQueue("doctor").run {
            ModelChecks.findings(workers, language: language) + [
                ModelChecks.lineModel(workers, isRequired: isBest), ModelChecks.handwriting(workers),
            ]
        }
        findings += await worker(workers)
        return findings
    }

    /// Nothing where nobody wants any.
    private func betterModels(beside tessdata: String) -> [DoctorFinding] {
        let configured = configuration.ocr.bestTessdata
        guard let best = NodeSettings.optionalModels(configuration, tessdata: tessdata).bestTessdata else {
            guard !configured.isEmpty else { return [] }
            return [
                DoctorFinding(
                    "best models", .warn, "none found in \(configured)",
                    fix: "run `node models install best LANGUAGE`, or remove [ocr] tessdata_best")
            ]
        }
        let names = ModelDirectory.installed(in: best).sorted().joined(separator: " ")
        return [DoctorFinding("best models", .ok, "\(names) in \(best)")]
    }

    /// Checks that pages can be rotated. It fails only if the configuration needs that.
    private func orientation(_ languages: InstalledLanguages) -> DoctorFinding {
        var wanted = configuration.profile
        // The line model has its own check.
        if wanted.needsLineModel { wanted.quality = .better }
        if let complaint = languages.complaint(about: wanted) {
            return DoctorFinding("orientation", .fail, complaint.message, fix: complaint.hint)
        }
        wanted.rotatesPages = true
        guard let complaint = languages.complaint(about: wanted) else {
            return DoctorFinding("orientation", .ok, "the osd model is installed: scripts are detected")
        }
        return DoctorFinding(
            "orientation", .warn, "the osd model is not installed: only Latin script is detected", fix: complaint.hint)
    }

    /// Starts one worker and lets it say what confines it, and whose functions recognise.
    private func worker(_ usual: WorkerPoolConfiguration) async -> [DoctorFinding] {
        var workers: WorkerPoolConfiguration = usual
        workers.arguments = ["worker", Bits128(high: 0, low: 0).hex]
        (workers.cachedSelfTests, workers.cacheSelfTest) = ({ "" }, { _ in })
        let (events, continuation) = AsyncStream.makeStream(of: WorkerEvent.self)
        let pool = WorkerPool(
            workers, openSource: { _ in .failure(Failure(.sourceMissing, "")) }, validate: { _ in true },
            onOutcome: { _, _, _, _ in }, onEvent: { continuation.yield($0) })
        pool.start()
        let version = Recogniser.engineVersion
        var findings = [
            DoctorFinding("engine", .ok, version), DoctorFinding("sandbox", .fail, "no worker could be started"),
        ]
        for await event in events {
            switch event {
            case .started(_, _, let report, let engine):
                findings = [
                    // Pages are read all the same, and the same text comes out.
                    DoctorFinding(
                        "engine", engine.isFast || configuration.ocr.engine == .library ? .ok : .warn,
                        "\(engine.text); \(version)"),
                    report.isComplete
                        ? DoctorFinding("sandbox", .ok, report.text)
                        : DoctorFinding(
                            "sandbox", .warn, "workers are not fully confined: \(report.text)",
                            fix: report.fix),
                ]
            case .startFailed(_, let failure, _, _):
                findings[1] = DoctorFinding("sandbox", .fail, "a worker cannot start: \(failure.detail)")
            case .died, .recycled, .fastEngineTurnedOff: continue
            }
            break
        }
        continuation.finish()
        await BlockingQueue("doctor").run { pool.stop(deadline: .zero) }
        return findings
    }
}

/// Asks with the key of the data directory.
extension ClusterProbe: SeedProbe {
    func stream(to endpoint: Endpoint) async -> ProbeOutcome { await stream(to: endpoint, member: nil) }
}
