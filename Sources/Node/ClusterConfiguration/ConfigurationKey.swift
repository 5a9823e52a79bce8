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

    init(_ table: String?, _ name: String, _ kind: Kind) {
        self.table = table
        self.name = name
        self.kind = kind
    }

    /// "[limits] max_pixels", or "data_dir" at the top.
    package var qualifiedName: String { Self.qualifiedName(table: table, name) }

    static func qualifiedName(table: String?, _ name: String) -> String { table.map { "[\($0)] \(name)" } ?? name }
}

extension ConfigurationKey {
    /// The keys in the order of cluster.conf.example.
    package static let all: [ConfigurationKey] =
        [
            ConfigurationKey(nil, "data_dir", .text(\.dataDirectory, .path(mayBeEmpty: false))),
            ConfigurationKey(nil, "name", .text(\.name, .label(mayBeEmpty: true))),
            ConfigurationKey(nil, "zone", .text(\.zone, .label(mayBeEmpty: true))),
            ConfigurationKey(nil, "cost_per_hour", .decimal(\.costPerHour, 0...Limits.costPerHour)),

            ConfigurationKey("cluster", "name", .text(\.cluster.name, .label(mayBeEmpty: false))),
            ConfigurationKey("cluster", "shards", .powerOfTwo(\.cluster.shardCount, 1...65_536)),
            ConfigurationKey("cluster", "replicas", .integer(\.cluster.replicaCount, 1...7)),
            ConfigurationKey("cluster", "seeds", .texts(\.cluster.seeds, .seed, atMost: Limits.seedCount)),
            ConfigurationKey("cluster", "key", .text(\.cluster.keyFile, .path(mayBeEmpty: true))),

            ConfigurationKey("work", "workers", .integer(\.work.workerCount, 0...Limits.workerCount)),
            ConfigurationKey("work", "max_attempts", .integer(\.work.maxAttempts, 1...100)),
            ConfigurationKey(
                "work", "retry_backoff", .duration(\.work.retryBackoff, .milliseconds(10) ... .seconds(3_600))),
            ConfigurationKey(
                "work", "retry_backoff_max", .duration(\.work.retryBackoffMax, .milliseconds(10) ... .seconds(86_400))),
            ConfigurationKey("work", "max_interruptions", .integer(\.work.maxInterruptions, 1...1_000)),
            ConfigurationKey("work", "stop_deadline", .duration(\.work.stopDeadline, .seconds(0) ... .seconds(86_400))),
            ConfigurationKey(
                "work", "source_patience", .duration(\.work.sourcePatience, .seconds(3_600) ... .seconds(366 * 86_400))),
            ConfigurationKey("work", "reuse", .oneOf(\.work.reuse)),
            ConfigurationKey(
                "work", "exit_when_idle", .duration(\.work.exitWhenIdle, .seconds(0) ... .seconds(30 * 86_400))),
            ConfigurationKey(
                "work", "wait_for_work", .duration(\.work.waitForWork, .seconds(0) ... .seconds(30 * 86_400))),
            ConfigurationKey(
                "work", "exit_when_stalled", .duration(\.work.exitWhenStalled, .seconds(0) ... .seconds(30 * 86_400))),
            ConfigurationKey("work", "idle_command", .texts(\.work.idleCommand, .words, atMost: 64)),

            ConfigurationKey("limits", "max_pixels", .integer(\.limits.maxPixels, 10_000...2_000_000_000)),
            ConfigurationKey("limits", "max_bytes", .byteCount(\.limits.maxByteCount, (1 << 10)...(4 << 30))),
            ConfigurationKey("limits", "max_pages", .integer(\.limits.maxPages, 1...Limits.filePageCount)),
            ConfigurationKey(
                "limits", "page_timeout", .duration(\.limits.pageTimeout, .seconds(1) ... .seconds(86_400))),

            ConfigurationKey("worker", "sandbox", .oneOf(\.worker.sandbox)),
            ConfigurationKey("worker", "memory", .byteCount(\.worker.memoryByteCount, (256 << 20)...(1 << 40))),
            ConfigurationKey("worker", "nice", .integer(\.worker.nice, 0...19)),
            ConfigurationKey("worker", "recycle_jobs", .integer(\.worker.recycleJobs, 1...1_000_000_000)),
            ConfigurationKey(
                "worker", "recycle_rss", .byteCount(\.worker.recycleResidentByteCount, (64 << 20)...(1 << 40))),
            ConfigurationKey("worker", "cpu_seconds_per_page", .integer(\.worker.cpuSecondsPerPage, 1...86_400)),
            ConfigurationKey("worker", "prefetch_bytes", .byteCount(\.worker.prefetchByteCount, (1 << 20)...(1 << 40))),

            ConfigurationKey("storage", "spool_bytes", .byteCount(\.storage.spoolByteCount, 0...(1 << 50))),

            ConfigurationKey("search", "index", .flag(\.search.index)),

            ConfigurationKey("ocr", "tessdata", .text(\.ocr.tessdata, .path(mayBeEmpty: true))),
            ConfigurationKey("ocr", "tessdata_best", .text(\.ocr.bestTessdata, .path(mayBeEmpty: true))),
            ConfigurationKey("ocr", "model_dir", .text(\.ocr.modelDirectory, .path(mayBeEmpty: true))),
            ConfigurationKey("ocr", "engine", .oneOf(\.ocr.engine)),
            ConfigurationKey("ocr", "language", .text(\.ocr.namedLanguage, .language(mayBeEmpty: true))),
        ] + Profile.options.map { ConfigurationKey("ocr", $0.name, .option($0)) } + [
            ConfigurationKey("log", "level", .oneOf(\.log.level)),
            ConfigurationKey("log", "format", .oneOf(\.log.format)),
            ConfigurationKey("log", "file", .text(\.log.file, .path(mayBeEmpty: true))),

            ConfigurationKey("listen", "address", .text(\.listen.address, .address)),
            ConfigurationKey("listen", "advertise", .text(\.listen.advertise, .address)),

            ConfigurationKey("cloud", "provider", .oneOf(\.cloud.provider)),
            ConfigurationKey("cloud", "metadata_endpoint", .text(\.cloud.metadataEndpoint, .origin)),
            ConfigurationKey("cloud", "poll", .duration(\.cloud.poll, .milliseconds(100) ... .seconds(60))),
            ConfigurationKey("cloud", "margin", .duration(\.cloud.margin, .seconds(0) ... .seconds(3_600))),
        ] + membership + stores + api
}
