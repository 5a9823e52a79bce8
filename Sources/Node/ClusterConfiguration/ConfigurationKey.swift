// Every key of cluster.conf: where it stands, what it may be, which property it sets.
//
// Parsing, the documented defaults and the tests of cluster.conf.example all go by this one list.

import ClusterModel

/// One key of the configuration file.
package struct ConfigurationKey: Sendable {
    package typealias Property<Value> = any WritableKeyPath<NodeConfiguration, Value> & Sendable

    /// What a key takes, and the property that it sets. Ranges are inclusive.
    package enum Kind: Sendable {
        case integer(Property<Int>, ClosedRange<Int>)
        /// 0 stands for a value that is chosen elsewhere.
        case integerOrZero(Property<Int>, ClosedRange<Int>)
        case powerOfTwo(Property<Int>, ClosedRange<Int>)
        /// The default of a recognition option.
        case option(Profile.Option)
        case byteCount(Property<Int>, ClosedRange<Int>)
        case duration(Property<Duration>, ClosedRange<Duration>)
        case decimal(Property<Double>, ClosedRange<Double>)
        /// A number, or "none" for infinity.
        case limit(Property<Double>, ClosedRange<Double>)
        case flag(Property<Bool>)
        case text(Property<String>, Text)
        /// An array of texts.
        case texts(Property<[String]>, Text, atMost: Int)
        /// A table of any values, each kept as JSON.
        case fields(Property<[String: String]>, atMost: Int)
        /// One of a few names; see `oneOf`. `set` returns false for any other text.
        case choice(
            [String], text: @Sendable (NodeConfiguration) -> String,
            set: @Sendable (inout NodeConfiguration, String) -> Bool)

        /// The cases of an enumeration, by their raw values.
        static func oneOf<Choice: CaseIterable & RawRepresentable<String> & Sendable>(_ path: Property<Choice>) -> Kind
        {
            .choice(
                Choice.allCases.map(\.rawValue), text: { $0[keyPath: path].rawValue },
                set: { configuration, text in Choice(rawValue: text).map { configuration[keyPath: path] = $0 } != nil })
        }
    }

    /// What a text may be.
    package enum Text: Sendable {
        /// A path; `mayBeEmpty` where leaving it out has a meaning.
        case path(mayBeEmpty: Bool)
        /// Anything that people write, also nothing.
        case words
        /// A label of letters, digits, `.`, `_`, `-`.
        case label(mayBeEmpty: Bool)
        case language(mayBeEmpty: Bool)
        /// "ADDR:PORT" or empty.
        case address
        /// "HOST[:PORT]", "s3://BUCKET[/PREFIX]" or an absolute path.
        case seed
        /// "http://HOST[:PORT]" or empty.
        case origin
        /// "http(s)://HOST[:PORT][/PATH]" or empty.
        case storeURL
    }

    /// The table that holds it, nil at the top of the file.
    package let table: String?
    package let name: String
    package let kind: Kind
    /// One line: what it decides.
    package let documentation: String

    init(_ table: String?, _ name: String, _ kind: Kind, _ documentation: String) {
        self.table = table
        self.name = name
        self.kind = kind
        self.documentation = documentation
    }

    /// "[limits] max_pixels", or "data_dir" at the top.
    package var qualifiedName: String { Self.qualifiedName(table: table, name) }

    static func qualifiedName(table: String?, _ name: String) -> String { table.map { "[\($0)] \(name)" } ?? name }

    /// The value in a configuration, as it would be written in the file.
    package func text(of configuration: NodeConfiguration) -> String {
        switch kind {
        case .integer(let path, _), .integerOrZero(let path, _), .powerOfTwo(let path, _):
            Self.grouped(configuration[keyPath: path])
        case .option(let option): Self.text(of: option, in: configuration.ocr.profile)
        case .byteCount(let path, _): "\"\(Quantity.text(byteCount: configuration[keyPath: path]))\""
        case .duration(let path, _): "\"\(Quantity.text(configuration[keyPath: path]))\""
        case .decimal(let path, _): "\(configuration[keyPath: path])"
        case .limit(let path, _): configuration[keyPath: path].isFinite ? "\(configuration[keyPath: path])" : "\"none\""
        case .flag(let path): configuration[keyPath: path] ? "true" : "false"
        case .text(let path, _): "\"\(configuration[keyPath: path])\""
        case .texts(let path, _, _):
            "[" + configuration[keyPath: path].map { "\"\($0)\"" }.joined(separator: ", ") + "]"
        case .fields(let path, _):
            "{" + configuration[keyPath: path].map { "\($0) = \($1)" }.sorted().joined(separator: ", ") + "}"
        case .choice(_, let text, _): "\"\(text(configuration))\""
        }
    }

    private static func text(of option: Profile.Option, in profile: Profile) -> String {
        let text: String = option.text(profile)
        switch option.kind {
        case .flag: return text
        case .integer: return text.isEmpty ? "0" : text
        case .choice, .list, .text: return "\"\(text)\""
        case .assignments, .lines:
            let escapes: [Character: String] = ["\\": "\\\\", "\"": "\\\"", "\n": "\\n"]
            return "\"" + text.map { escapes[$0] ?? String($0) }.joined() + "\""
        }
    }

    /// Digits in groups of three from a million on, as TOML allows.
    private static func grouped(_ value: Int) -> String {
        guard value >= 1_000_000 else { return String(value) }
        var groups: [String] = []
        var rest = String(value)
        while rest.count > 3 {
            groups.append(String(rest.suffix(3)))
            rest.removeLast(3)
        }
        return ([rest] + groups.reversed()).joined(separator: "_")
    }
}

extension ConfigurationKey {
    /// The keys in the order of cluster.conf.example.
    package static let all: [ConfigurationKey] =
        [
            ConfigurationKey(
                nil, "data_dir", .text(\.dataDirectory, .path(mayBeEmpty: false)),
                "directory for the node's ledger, key and socket"),
            ConfigurationKey(nil, "name", .text(\.name, .label(mayBeEmpty: true)), "name of this node"),
            ConfigurationKey(
                nil, "zone", .text(\.zone, .label(mayBeEmpty: true)), "failure domain of this node, such as a rack"),
            ConfigurationKey(
                nil, "cost_per_hour", .decimal(\.costPerHour, 0...Limits.costPerHour),
                "cost of this machine in dollars per hour"),

            ConfigurationKey(
                "cluster", "name", .text(\.cluster.name, .label(mayBeEmpty: false)), "name of the cluster"),
            ConfigurationKey(
                "cluster", "shards", .powerOfTwo(\.cluster.shardCount, 1...65_536),
                "number of shards that jobs are partitioned into"),
            ConfigurationKey(
                "cluster", "replicas", .integer(\.cluster.replicaCount, 1...7),
                "replication factor: the number of nodes that store each record"),
            ConfigurationKey(
                "cluster", "seeds", .texts(\.cluster.seeds, .seed, atMost: Limits.seedCount),
                "nodes to contact when joining the cluster"),
            ConfigurationKey(
                "cluster", "key", .text(\.cluster.keyFile, .path(mayBeEmpty: true)), "cluster key file"),

            ConfigurationKey(
                "work", "workers", .integer(\.work.workerCount, 0...Limits.workerCount),
                "number of worker processes; 0 means one per available core"),
            ConfigurationKey(
                "work", "max_attempts", .integer(\.work.maxAttempts, 1...100),
                "maximum attempts for a job with transient failures"),
            ConfigurationKey(
                "work", "retry_backoff", .duration(\.work.retryBackoff, .milliseconds(10) ... .seconds(3_600)),
                "delay before the first retry, doubled for each further retry"),
            ConfigurationKey(
                "work", "retry_backoff_max", .duration(\.work.retryBackoffMax, .milliseconds(10) ... .seconds(86_400)),
                "maximum delay between retries"),
            ConfigurationKey(
                "work", "max_interruptions", .integer(\.work.maxInterruptions, 1...1_000),
                "number of node crashes during a job after which the job fails"),
            ConfigurationKey(
                "work", "stop_deadline", .duration(\.work.stopDeadline, .seconds(0) ... .seconds(86_400)),
                "grace period for running jobs after SIGTERM"),
            ConfigurationKey(
                "work", "source_patience",
                .duration(\.work.sourcePatience, .seconds(3_600) ... .seconds(366 * 86_400)),
                "how long a source may be unreachable before its jobs fail"),
            ConfigurationKey(
                "work", "reuse", .oneOf(\.work.reuse), "whether identical images are deduplicated"),
            ConfigurationKey(
                "work", "exit_when_idle", .duration(\.work.exitWhenIdle, .seconds(0) ... .seconds(30 * 86_400)),
                "time for which all work must be complete before the node exits; 0s is never"),
            ConfigurationKey(
                "work", "wait_for_work", .duration(\.work.waitForWork, .seconds(0) ... .seconds(30 * 86_400)),
                "with exit_when_idle, time that a cluster without any batch waits for one; 0s is forever"),
            ConfigurationKey(
                "work", "exit_when_stalled",
                .duration(\.work.exitWhenStalled, .seconds(0) ... .seconds(30 * 86_400)),
                "with exit_when_idle, time without progress after which a resumable fleet exits; 0s is never"),
            ConfigurationKey(
                "work", "idle_command", .texts(\.work.idleCommand, .words, atMost: 64),
                "program and arguments to run after the node has exited for lack of work"),

            ConfigurationKey(
                "limits", "max_pixels", .integer(\.limits.maxPixels, 10_000...2_000_000_000),
                "maximum pixels per page (width x height)"
            ),
            ConfigurationKey(
                "limits", "max_bytes", .byteCount(\.limits.maxByteCount, (1 << 10)...(4 << 30)), "maximum file size"),
            ConfigurationKey(
                "limits", "max_pages", .integer(\.limits.maxPages, 1...Limits.filePageCount), "maximum pages per file"),
            ConfigurationKey(
                "limits", "page_timeout", .duration(\.limits.pageTimeout, .seconds(1) ... .seconds(86_400)),
                "CPU time per page after which the worker is killed"),

            ConfigurationKey(
                "worker", "sandbox", .oneOf(\.worker.sandbox),
                "whether workers are sandboxed from files, network and processes"),
            ConfigurationKey(
                "worker", "memory", .byteCount(\.worker.memoryByteCount, (256 << 20)...(1 << 40)),
                "address space limit per worker"),
            ConfigurationKey("worker", "nice", .integer(\.worker.nice, 0...19), "niceness of workers"),
            ConfigurationKey(
                "worker", "recycle_jobs", .integer(\.worker.recycleJobs, 1...1_000_000_000),
                "jobs after which a worker is replaced"),
            ConfigurationKey(
                "worker", "recycle_rss", .byteCount(\.worker.recycleResidentByteCount, (64 << 20)...(1 << 40)),
                "resident memory above which a worker is replaced after its job"),
            ConfigurationKey(
                "worker", "cpu_seconds_per_page", .integer(\.worker.cpuSecondsPerPage, 1...86_400),
                "CPU time that one page may use"),
            ConfigurationKey(
                "worker", "prefetch_bytes", .byteCount(\.worker.prefetchByteCount, (1 << 20)...(1 << 40)),
                "memory for prefetched images"),

            ConfigurationKey(
                "storage", "spool_bytes", .byteCount(\.storage.spoolByteCount, 0...(1 << 50)),
                "disk space for copies of other nodes' files"),

            ConfigurationKey(
                "search", "index", .flag(\.search.index),
                "whether new results are added to the full-text index as they arrive"),

            ConfigurationKey(
                "ocr", "tessdata", .text(\.ocr.tessdata, .path(mayBeEmpty: true)), "directory of the language models"),
            ConfigurationKey(
                "ocr", "tessdata_best", .text(\.ocr.bestTessdata, .path(mayBeEmpty: true)),
                "directory of the slower, more accurate models"),
            ConfigurationKey(
                "ocr", "model_dir", .text(\.ocr.modelDirectory, .path(mayBeEmpty: true)),
                "directory of the models that `node models install` adds"),
            ConfigurationKey(
                "ocr", "engine", .oneOf(\.ocr.engine),
                "whether optimised routines replace Tesseract's own"),
            ConfigurationKey(
                "ocr", "language", .text(\.ocr.namedLanguage, .language(mayBeEmpty: true)),
                "default language of submitted jobs"),
        ] + Profile.options.map { ConfigurationKey("ocr", $0.name, .option($0), $0.help) } + [
            ConfigurationKey("log", "level", .oneOf(\.log.level), "minimum log level"),
            ConfigurationKey("log", "format", .oneOf(\.log.format), "format of log lines"),
            ConfigurationKey(
                "log", "file", .text(\.log.file, .path(mayBeEmpty: true)), "file that the log is appended to"),

            ConfigurationKey(
                "listen", "address", .text(\.listen.address, .address), "address to listen on for other nodes"),
            ConfigurationKey(
                "listen", "advertise", .text(\.listen.advertise, .address), "address advertised to other nodes"),

            ConfigurationKey(
                "cloud", "provider", .oneOf(\.cloud.provider),
                "cloud provider to poll for interruption notices; auto detects it from the firmware"),
            ConfigurationKey(
                "cloud", "metadata_endpoint", .text(\.cloud.metadataEndpoint, .origin),
                "custom endpoint of the cloud metadata service"),
            ConfigurationKey(
                "cloud", "poll", .duration(\.cloud.poll, .milliseconds(100) ... .seconds(60)),
                "interval between polls for an interruption notice"),
            ConfigurationKey(
                "cloud", "margin", .duration(\.cloud.margin, .seconds(0) ... .seconds(3_600)),
                "safety margin between the end of a drain and the announced interruption"),
        ] + membership + stores + api
}
