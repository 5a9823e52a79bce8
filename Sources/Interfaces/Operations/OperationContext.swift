// The product's use cases are methods of `OperationContext`: from a typed request to events and a result. They never print,
// exit or read the process's environment. A front end does that, and passes in what they need.

import ClusterConfiguration
import ClusterModel
import OCRClient
import Results
import Submission
import Synchronization
import SystemSupport

/// The environment in which operations run.
package struct OperationContext: Sendable {
    /// The data directory of the node to ask. Its error is thrown only by operations that need it.
    package let dataDirectory: Result<[UInt8], OperationError>
    /// The remote node to ask instead; nil for none.
    package var server: Result<RemoteServer, OperationError>?
    /// The configuration file that the user named; nil uses `environment` and the usual paths.
    package let configurationFile: String?
    /// What a running node has read from its configuration file, which may have been edited since.
    package var pinnedConfiguration: [UInt8]?
    package let environment: [String: String]
    /// The name by which this program starts itself again.
    package let program: String
    /// Called on any thread.
    package var report: @Sendable (OperationEvent) -> Void

    /// The least time between two events with running totals that change with every row.
    static let progressInterval: Duration = .milliseconds(200)

    package init(
        dataDirectory: Result<[UInt8], OperationError>, configurationFile: String?, environment: [String: String],
        program: String, report: @escaping @Sendable (OperationEvent) -> Void
    ) {
        self.dataDirectory = dataDirectory
        self.configurationFile = configurationFile
        self.environment = environment
        self.program = program
        self.report = report
    }

    /// Reads the configuration. Not inlined: Swift 6.3 crashes while it optimises its two kinds of error in an async caller.
    @inline(never)
    package func configuration() throws -> NodeConfiguration {
        if let pinnedConfiguration { return try .parse(bytes: pinnedConfiguration, path: "cluster.conf") }
        return try .found(flag: configurationFile, environment: environment)
    }

    /// The client for the node.
    package func cluster() throws -> OCRCluster {
        OCRCluster(try server.map { .server(try $0.get()) } ?? .dataDirectory(dataDirectory.get()), report: report)
    }

    /// Runs `body` with a connection to the node.
    package func withNode<Value: Sendable>(_ body: @Sendable (AdminClient) async throws -> Value) async throws -> Value
    {
        try await cluster().withNode(body)
    }

    /// The data directory as an absolute path.
    package func absoluteDataDirectory() throws -> String {
        DataDirectories.absolute(String(decoding: try dataDirectory.get(), as: UTF8.self))
    }

    /// A feed of the sources, after a check of its manifest.
    func feed(_ list: SourceList) async throws -> SourceFeed {
        try await BlockingQueue("manifest").run {
            var feed = try SourceFeed(
                sources: list.sources, manifest: list.manifest, isNullSeparated: list.isNullSeparated,
                rules: list.rules, remotes: ConfiguredListing(context: self))
            feed.filter = list.filter
            for note in try feed.checkManifest() { report(.note(HumanText.printable(note))) }
            return feed
        }
    }
}

/// The inputs that a request names.
package struct SourceList: Sendable {
    /// Paths, URLs, or "-" for standard input.
    package var sources: [[UInt8]]
    package var manifest: [UInt8]?
    var isNullSeparated: Bool
    var rules: LanguageRules
    package var filter = SourceFilter()

    static let standardInput: [UInt8] = [UInt8(ascii: "-")]

    /// - Parameter isNullSeparated: of the names on standard input.
    package init(_ sources: [[UInt8]], manifest: [UInt8]? = nil, isNullSeparated: Bool = false, rules: LanguageRules) {
        self.sources = sources
        self.manifest = manifest
        self.isNullSeparated = isNullSeparated
        self.rules = rules
    }

    /// Whether names come on standard input.
    package var readsInput: Bool { sources.contains(Self.standardInput) }
}

/// How pages are to be recognised. What is left out is the batch's or the node's to decide.
package struct RecognitionRequest: Sendable {
    package var language: String?
    /// By the names of `Profile.options`.
    package var options: [String: String]

    package init(language: String? = nil, options: [String: String] = [:]) {
        self.language = language
        self.options = options
    }

    /// A warning for each option that changes none of these outputs.
    package func warnings(forOutputs outputs: [Profile.Output]) -> [String] {
        var warnings: [String] = []
        if options["pdfa"] == "true", !outputs.contains(.pdf), !outputs.contains(.pdfLayer) {
            warnings.append("the option pdfa has no effect without a PDF output")
        }
        if options["coordinates"] != nil, Set(outputs).isDisjoint(with: [.hocr, .alto, .tsv, .words]) {
            warnings.append("the option coordinates has no effect without an output with boxes")
        }
        for name in ["rotate_pages", "deskew"] where options[name] == "false" && options["quality"] != "plain" {
            warnings.append(
                "\(name)=false holds only at quality plain; coordinates=source keeps boxes on the file's pixels")
        }
        return warnings
    }

    package func header(_ rules: LanguageRules) -> SubmitHeader {
        var header = SubmitHeader(language: language, options: options)
        header.ruleLanguages = rules.languages
        return header
    }
}

extension BlockingQueue {
    /// Runs work that blocks, and that can ask whether the task has been cancelled.
    package func runCancellably<Value: Sendable>(
        _ work: @escaping @Sendable (_ isCancelled: () -> Bool) throws -> Value
    ) async throws -> Value {
        let isCancelled = Atomic<Bool>(false)
        return try await withTaskCancellationHandler {
            try await run { try work { isCancelled.load(ordering: .relaxed) } }
        } onCancel: {
            isCancelled.store(true, ordering: .relaxed)
        }
    }
}
