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

    /// "[limits] max_pixels", or "data_dir" at the top.
    package var qualifiedName: String { Self.qualifiedName(table: table, name) }

    static func qualifiedName(table: String?, _ name: String) -> String { table.map { "[\($0)] \(name)" } ?? name }
}

extension ConfigurationKey {
    /// The keys in the order of cluster.conf.example.
    package static let all: [ConfigurationKey] = tables.flatMap { table, kinds in
        let options: [Profile.Option] = table == "ocr" ? Profile.options : []
        return kinds.map { ConfigurationKey(table: table, name: $0, kind: $1) }
            + options.map { ConfigurationKey(table: table, name: $0.name, kind: .option($0)) }
    }

    /// The keys of each table, besides the recognition options.
    private static let tables: KeyValuePairs<String?, KeyValuePairs<String, Kind>> = [
        nil: [
            "data_dir": .text(\.dataDirectory, .path(mayBeEmpty: false)),
            "name": .text(\.name, .label(mayBeEmpty: true)),
            "zone": .text(\.zone, .label(mayBeEmpty: true)),
            "cost_per_hour": .decimal(\.costPerHour, 0...Limits.costPerHour),
        ],

        "cluster": [
            "name": .text(\.cluster.name, .label(mayBeEmpty: false)),
            "shards": .powerOfTwo(\.cluster.shardCount, 1...65_536),
            "replicas": .integer(\.cluster.replicaCount, 1...7),
            "seeds": .texts(\.cluster.seeds, .seed, atMost: Limits.seedCount),
            "key": .text(\.cluster.keyFile, .path(mayBeEmpty: true)),
        ],

        "work": [
            "workers": .integer(\.work.workerCount, 0...Limits.workerCount),
            "max_attempts": .integer(\.work.maxAttempts, 1...100),
            "retry_backoff": .duration(\.work.retryBackoff, .milliseconds(10) ... .seconds(3_600)),
            "retry_backoff_max": .duration(\.work.retryBackoffMax, .milliseconds(10) ... .seconds(86_400)),
            "max_interruptions": .integer(\.work.maxInterruptions, 1...1_000),
            "stop_deadline": .duration(\.work.stopDeadline, .seconds(0) ... .seconds(86_400)),
            "source_patience": .duration(\.work.sourcePatience, .seconds(3_600) ... .seconds(366 * 86_400)),
            "reuse": .oneOf(\.work.reuse),
            "exit_when_idle": .duration(\.work.exitWhenIdle, .seconds(0) ... .seconds(30 * 86_400)),
            "wait_for_work": .duration(\.work.waitForWork, .seconds(0) ... .seconds(30 * 86_400)),
            "exit_when_stalled": .duration(\.work.exitWhenStalled, .seconds(0) ... .seconds(30 * 86_400)),
            "idle_command": .texts(\.work.idleCommand, .words, atMost: 64),
        ],

        "limits": [
            "max_pixels": .integer(\.limits.maxPixels, 10_000...2_000_000_000),
            "max_bytes": .byteCount(\.limits.maxByteCount, (1 << 10)...(4 << 30)),
            "max_pages": .integer(\.limits.maxPages, 1...Limits.filePageCount),
            "page_timeout": .duration(\.limits.pageTimeout, .seconds(1) ... .seconds(86_400)),
        ],

        "worker": [
            "sandbox": .oneOf(\.worker.sandbox),
            "memory": .byteCount(\.worker.memoryByteCount, (256 << 20)...(1 << 40)),
            "nice": .integer(\.worker.nice, 0...19),
            "recycle_jobs": .integer(\.worker.recycleJobs, 1...1_000_000_000),
            "recycle_rss": .byteCount(\.worker.recycleResidentByteCount, (64 << 20)...(1 << 40)),
            "cpu_seconds_per_page": .integer(\.worker.cpuSecondsPerPage, 1...86_400),
            "prefetch_bytes": .byteCount(\.worker.prefetchByteCount, (1 << 20)...(1 << 40)),
        ],

        "storage": ["spool_bytes": .byteCount(\.storage.spoolByteCount, 0...(1 << 50))],

        "search": ["index": .flag(\.search.index)],

        "ocr": [
            "tessdata": .text(\.ocr.tessdata, .path(mayBeEmpty: true)),
            "tessdata_best": .text(\.ocr.bestTessdata, .path(mayBeEmpty: true)),
            "model_dir": .text(\.ocr.modelDirectory, .path(mayBeEmpty: true)),
            "engine": .oneOf(\.ocr.engine),
            "language": .text(\.ocr.namedLanguage, .language(mayBeEmpty: true)),
        ],

        "log": [
            "level": .oneOf(\.log.level),
            "format": .oneOf(\.log.format),
            "file": .text(\.log.file, .path(mayBeEmpty: true)),
        ],

        "listen": [
            "address": .text(\.listen.address, .address),
            "advertise": .text(\.listen.advertise, .address),
        ],

        "cloud": [
            "provider": .oneOf(\.cloud.provider),
            "metadata_endpoint": .text(\.cloud.metadataEndpoint, .origin),
            "poll": .duration(\.cloud.poll, .milliseconds(100) ... .seconds(60)),
            "margin": .duration(\.cloud.margin, .seconds(0) ... .seconds(3_600)),
        ],

        // What a crash that is found sooner costs, and where false alarms begin.
        "membership": [
            "probe_interval": .duration(\.membership.probeInterval, .milliseconds(100) ... .seconds(60)),
            "probe_timeout": .duration(\.membership.probeTimeout, .milliseconds(10) ... .seconds(30)),
            "indirect_probes": .integer(\.membership.indirectProbes, 0...16),
            "gossip_interval": .duration(\.membership.gossipInterval, .milliseconds(20) ... .seconds(10)),
            "gossip_fanout": .integer(\.membership.gossipFanout, 1...16),
            "retransmit_factor": .integer(\.membership.retransmitFactor, 1...16),
            "suspicion_min_factor": .decimal(\.membership.suspicionMinimumFactor, 0.5...100),
            "suspicion_max_factor": .decimal(\.membership.suspicionMaximumFactor, 1...100),
            "confirmations": .integer(\.membership.confirmations, 0...16),
            "local_health_max": .integer(\.membership.localHealthMaximum, 0...8),
            "exchange_interval": .duration(\.membership.exchangeInterval, .seconds(1) ... .seconds(3_600)),
            "reconnect_interval": .duration(\.membership.reconnectInterval, .seconds(1) ... .seconds(3_600)),
            "forget_after": .duration(\.membership.forgetAfter, .seconds(60) ... .seconds(720 * 3_600)),
            "pause_guard": .duration(\.membership.pauseGuard, .seconds(1) ... .seconds(600)),
        ],

        "s3": [
            "endpoint": .text(\.s3.endpoint, .storeURL),
            "region": .text(\.s3.region, .label(mayBeEmpty: true)),
            "path_style": .flag(\.s3.usesPathStyle),
            "requester_pays": .flag(\.s3.isRequesterPays),
            "anonymous": .flag(\.s3.isAnonymous),
            "max_connections": .integer(\.s3.connectionCount, 1...1_024),
            "gs_endpoint": .text(\.s3.googleEndpoint, .storeURL),
        ],

        "http": [
            "per_host": .integer(\.http.perHostCount, 1...256),
            "connect_timeout": .duration(\.http.connectTimeout, .milliseconds(100) ... .seconds(300)),
            "stall_timeout": .duration(\.http.stallTimeout, .milliseconds(100) ... .seconds(3_600)),
            "max_redirects": .integer(\.http.maxRedirects, 0...20),
            "attempts": .integer(\.http.attempts, 1...20),
            "credentials_file": .text(\.http.credentialsFile, .path(mayBeEmpty: true)),
            "listen": .text(\.http.listen, .address),
            "names": .texts(\.http.names, .label(mayBeEmpty: false), atMost: NodeConfiguration.Web.nameCount),
            "token_file": .text(\.http.tokenFile, .path(mayBeEmpty: true)),
            "certificate": .text(\.http.certificateFile, .path(mayBeEmpty: true)),
            "key": .text(\.http.certificateKeyFile, .path(mayBeEmpty: true)),
        ],

        "api": [
            "sources": .texts(\.api.sources, .path(mayBeEmpty: false), atMost: NodeConfiguration.API.entryLimit),
            "sinks": .texts(\.api.sinks, .path(mayBeEmpty: false), atMost: NodeConfiguration.API.entryLimit),
            "webhooks": .texts(\.api.webhooks, .path(mayBeEmpty: false), atMost: NodeConfiguration.API.entryLimit),
        ],
    ]
}
