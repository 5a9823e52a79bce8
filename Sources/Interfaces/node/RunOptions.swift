// The flags that `node start` and `node join` share, and what becomes of them with cluster.conf and the environment.

import ArgumentParser
import CloudMetadata
import ClusterModel
import ClusterConfiguration
import Dashboard
import FoundationEssentials
import Glibc
import NodeServices
import NodeSupport
import NodeWeb
import Operations

/// How to run a node.
struct RunOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The node's data directory.", valueName: "dir"))
    var dataDir: String?

    @Option(help: ArgumentHelp("The configuration file.", valueName: "file"))
    var config: String?

    @Option(
        help: ArgumentHelp(
            "Address to listen on, TCP and UDP (default: 0.0.0.0:7400 with a key, 127.0.0.1:7400 without).",
            valueName: "addr:port"))
    var listen: String?

    @Option(help: ArgumentHelp("Address to advertise to other nodes (for NAT and containers).", valueName: "addr:port"))
    var advertise: String?

    @Option(help: "Node name (default: the host name).")
    var name: String?

    @Option(help: "The node's failure domain, such as a rack (default: $NODE_ZONE, or the cloud's zone).")
    var zone: String?

    @Option(help: ArgumentHelp("Hourly cost of this machine in dollars, shown by `node status`.", valueName: "dollars"))
    var costPerHour: Double?

    @Option(
        name: OptionNames.all("--workers"),
        help: ArgumentHelp("Number of worker processes (default: one per available core).", valueName: "n"))
    var workers: Int?

    @Option(
        help: ArgumentHelp("Cluster key file (default: cluster.key in the data directory).", valueName: "file"))
    var key: String?

    @Option(
        name: .customLong("http"), defaultAsFlag: WebAccess.standardAddress,
        help: ArgumentHelp("Serve the dashboard and /metrics on this port or address.", valueName: "[addr:]port"))
    var http: String?

    @Flag(help: "Run in the background; print the PID and log file once the node is ready.")
    var detach = false

    func validate() throws {
        for (flag, text) in [("--listen", listen), ("--advertise", advertise)] {
            // Port 0 lets the system choose; what others are told must be a port.
            if let text, !AddressText.isAddress(text, allowsAnyPort: flag == "--listen") {
                throw ValidationError("\(flag) '\(text)': expected ADDRESS:PORT (put an IPv6 address in brackets).")
            }
        }
        if let http, WebAccess.address(http) == nil {
            throw ValidationError("--http '\(http)': expected PORT or ADDRESS:PORT (put an IPv6 address in brackets).")
        }
        for (flag, text) in [("--name", name), ("--zone", zone)] {
            let kind = ConfigurationKey.Text.label(mayBeEmpty: flag == "--zone")
            if let text, !kind.accepts(text) { throw ValidationError("\(flag) '\(text)': expected \(kind.expected).") }
        }
        if let costPerHour, !(0...Limits.costPerHour).contains(costPerHour) {
            throw ValidationError("--cost-per-hour \(costPerHour) is outside the range 0...\(Int(Limits.costPerHour)).")
        }
        if let workers, !(1...Limits.workerCount).contains(workers) {
            throw ValidationError("--workers \(workers) is outside the range 1...\(Limits.workerCount).")
        }
    }

    // MARK: Merging

    /// The options of the node. Throws `OperationError`.
    /// - Parameters:
    ///   - seeds: those of the command line; when there are none, those of the configuration are taken.
    ///   - readersOf: the data directory with the readers that are installed; nil: the node's own.
    func nodeOptions(
        _ configuration: NodeConfiguration, seeds: [String], readersOf: String? = nil
    ) throws -> NodeOptions {
        let tessdata = try NodeSettings.tessdata(configuration)
        let environment = ProcessInfo.processInfo.environment
        let share = MachineShare.current()
        let slots = workers ?? configuration.workerCount(cores: share.workerCount)
        let directory = dataDirectory(configuration)
        var options = NodeOptions(
            dataDirectory: directory, name: ownName(configuration),
            workers: NodeSettings.workers(configuration, slotCount: slots, tessdata: tessdata, share: share))
        options.clusterName = configuration.cluster.name
        options.layout = configuration.shardLayout
        options.maximumFailures = UInt32(configuration.work.maxAttempts)
        options.maximumInterruptions = UInt32(configuration.work.maxInterruptions)
        options.backoffBase = configuration.work.retryBackoff
        options.backoffCeiling = configuration.work.retryBackoffMax
        options.sourcePatience = configuration.work.sourcePatience
        options.stopDeadline = configuration.work.stopDeadline
        options.exitWhenIdle = configuration.work.exitWhenIdle > .zero ? configuration.work.exitWhenIdle : nil
        options.waitForWork = configuration.work.waitForWork > .zero ? configuration.work.waitForWork : nil
        options.exitWhenStalled = configuration.work.exitWhenStalled > .zero ? configuration.work.exitWhenStalled : nil
        options.defaultLanguage = configuration.ocr.namedLanguage
        options.defaultProfile = configuration.profile
        options.replicas = configuration.cluster.replicaCount
        options.prefetchBytes = configuration.worker.prefetchByteCount
        options.spoolBytes = configuration.storage.spoolByteCount
        options.stores = try StoreAccess.stores(configuration, environment: environment)
        options.readers = ReaderSettings.definitions(
            configuration, dataDirectory: readersOf ?? directory, slots: slots, share: share)
        options.readerConditions = ReaderSettings.conditions(environment)
        options.reusesResults = configuration.work.reuse == .on
        options.indexesResults = configuration.search.index
        options.membership = configuration.membership
        let setup = try setup(configuration, seeds: seeds, directory: directory, environment: environment) {
            access($0, F_OK) == 0
        }
        options.seeds = setup.seeds
        options.listen = setup.listen
        options.advertise = setup.advertise
        options.zone = setup.zone
        options.costPerHour = costPerHour ?? configuration.costPerHour
        options.logFile = configuration.log.file.isEmpty ? nil : DataDirectories.absolute(configuration.log.file)
        options.keyFile = setup.keyFile

        options.webAddress = try WebAccess.settings(flag: http, configuration, directory: directory)?.address
        options.cloud = try NodeSettings.cloud(
            configuration.cloud, environment: environment, machine: MachineIdentity())
        return options
    }

    /// What delivers webhooks, and serves the dashboard and the API where they are wanted.
    func dashboard(_ configuration: NodeConfiguration) throws -> FrontEndFactory? {
        var settings = try WebAccess.settings(flag: http, configuration, directory: dataDirectory(configuration))
        settings?.program = ProgramName.current
        settings?.spell = { ProgramName.spelled($0) }
        let environment: [String: String] = ProcessInfo.processInfo.environment
        let text: [UInt8] =
            try NodeConfiguration.locate(flag: config, environment: environment).map(NodeConfiguration.read) ?? []
        let rules = try CallerRules(configuration.api)
        return { [settings] in
            try await WebSite.start(settings, rules, configuration: text, environment: environment, $0)
        }
    }

    /// Reads the configuration that the flags and the environment name. Throws `OperationError`.
    func configuration() throws -> NodeConfiguration { try .found(flag: config) }

    /// With `--listen`, the node is one beside the service, whose address is in its configuration.
    func dataDirectory(_ configuration: NodeConfiguration) -> String {
        DataDirectories.locate(
            flag: dataDir, environment: ProcessInfo.processInfo.environment, configuration, mayBeService: listen == nil)
    }

    /// `--zone`, else `NODE_ZONE`, else that of the file. Empty leaves it to the cloud. Throws `OperationError`.
    func ownZone(_ configuration: NodeConfiguration, environment: [String: String]) throws -> String {
        if let zone { return zone }
        guard let named = environment["NODE_ZONE"], !named.isEmpty else { return configuration.zone }
        let kind = ConfigurationKey.Text.label(mayBeEmpty: false)
        guard kind.accepts(named) else {
            throw OperationError(
                "NODE_ZONE '\(named)' is not a valid zone", hint: "expected \(kind.expected)", kind: .configuration)
        }
        return named
    }

    private func ownName(_ configuration: NodeConfiguration) -> String {
        if let name { return name }
        if !configuration.name.isEmpty { return configuration.name }
        // Other nodes do not take a longer label.
        return String(
            decoding: ProcessInfo.processInfo.hostName.utf8.prefix(Limits.memberLabelByteCount), as: UTF8.self)
    }
}

// MARK: Cluster setup

/// The settings with which a node joins a cluster: its seeds, addresses, zone and key file.
struct ClusterSetup: Hashable, Sendable {
    var seeds: [String]
    /// Nil: 0.0.0.0:7400 with a key, 127.0.0.1:7400 without.
    var listen: String?
    var advertise: String?
    var zone: String
    /// A file that was named; nil looks for `cluster.key` in the data directory.
    var keyFile: String?
}

extension RunOptions {
    /// Returns the node's cluster setup, in which flags override the configuration. Throws `OperationError` if the
    /// named key file is missing, or if the node has no cluster key but would be reachable or would join others.
    func setup(
        _ configuration: NodeConfiguration, seeds named: [String], directory: String,
        environment: [String: String] = [:], exists: (_ path: String) -> Bool
    ) throws -> ClusterSetup {
        func chosen(_ flag: String?, _ configured: String) -> String? {
            flag ?? (configured.isEmpty ? nil : configured)
        }
        let setup = ClusterSetup(
            seeds: named.isEmpty ? configuration.cluster.seeds : named,
            listen: chosen(listen, configuration.listen.address),
            advertise: chosen(advertise, configuration.listen.advertise),
            zone: try ownZone(configuration, environment: environment),
            keyFile: chosen(key, configuration.cluster.keyFile))
        if let file = setup.keyFile {
            guard exists(file) else {
                throw OperationError(
                    "the key file \(file) does not exist",
                    hint: "copy it from another node in the cluster, or create one with `node keygen \(file)`",
                    kind: .configuration)
            }
            return setup
        }
        // The ring of keys is what `node keys` keeps up to date.
        if exists(directory + "/cluster.key") || exists(directory + "/cluster.keys") { return setup }
        let isLocal = setup.listen.map(AddressText.isLoopback) ?? setup.seeds.isEmpty
        guard isLocal else {
            let what =
                setup.listen.map { "a node that listens at \($0) needs the cluster key" }
                ?? "a node that joins others needs the cluster key"
            throw OperationError(
                what + ", and there is none at \(directory)/cluster.key",
                hint:
                    "`node keygen \(directory)/cluster.key` on the first machine, then copy it to the others (or --key)",
                kind: .configuration)
        }
        return setup
    }
}
