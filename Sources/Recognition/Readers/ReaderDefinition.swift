// The definition of a fallback engine: what rereads the pages on which Tesseract has low confidence, and under which
// conditions (docs/guides/fallback-engines.md).

internal import ClusterModel

/// A reader as `[readers.NAME]` of cluster.conf describes it.
package struct ReaderDefinition: Hashable, Sendable {
    /// How it is asked.
    package enum Access: Hashable, Sendable {
        /// A program that speaks the readers' protocol (`ReaderProtocol`).
        case command(ReaderCommand)
        /// A server with OpenAI's chat completions.
        case endpoint(ReaderEndpoint)
    }

    package var name: String
    package var access: Access
    /// Tesseract's names of the languages that it reads; empty: all.
    package var languages: Set<String> = []
    /// Pages that it reads at the same time; 0 where there is no memory for a program.
    package var parallelCount = 1
    /// Time for one page by the clock, waits and repeated requests included.
    package var pageTimeout = Duration.seconds(300)
    package var price = ReaderPrice()
    /// Dollars after which it is asked nothing more; nil: none.
    package var spendingLimit: Double?

    package init(name: String, access: Access) {
        self.name = name
        self.access = access
    }

    /// Whether it reads all of a job's languages ("deu+eng"). What `auto` will find is not known: it does.
    package func reads(_ language: String) -> Bool {
        languages.isEmpty || LanguageSpecification.isAutomatic(language)
            || (LanguageSpecification.names(in: AdaptedModel.removingDigests(from: language))?.allSatisfy(
                languages.contains) ?? false)
    }
}

/// A program, and what it may do.
package struct ReaderCommand: Hashable, Sendable {
    /// An absolute path, and its arguments.
    package var arguments: [String]
    /// Whether it gives up network, writing, and all files but those of the system and `readable`.
    package var isConfined = true
    /// Files and directories that it may read besides.
    package var readable: [String] = []
    /// Resident memory of one process, in bytes; beyond it the process is ended.
    package var memoryByteCount = 2 << 30
    /// Added to the node's own, 0...19.
    package var niceness = 10

    package init(arguments: [String]) { self.arguments = arguments }
}

/// A server, the model that is to read there, and what it is told.
package struct ReaderEndpoint: Hashable, Sendable {
    /// "https://HOST[:PORT][/PATH]" up to and with "/v1".
    package var url: String
    package var model: String
    /// A file with the key that is sent as `Authorization: Bearer`; nil: none is sent.
    package var keyFile: String?
    package var dialect = ChatDialect.standard

    package init(url: String, model: String) {
        self.url = url
        self.model = model
    }
}

/// What readings cost, in dollars or any one currency.
package struct ReaderPrice: Hashable, Sendable {
    package var page = 0.0
    /// For a million tokens that are sent, the page among them, and that are answered.
    package var inputMillion = 0.0
    package var outputMillion = 0.0

    package init(page: Double = 0, inputMillion: Double = 0, outputMillion: Double = 0) {
        self.page = page
        self.inputMillion = inputMillion
        self.outputMillion = outputMillion
    }

    /// In millionths of a dollar; at most a million dollars.
    package func micros(inputTokens: Int = 0, outputTokens: Int = 0) -> Int {
        let micros =
            page * 1e6 + inputMillion * Double(max(inputTokens, 0)) + outputMillion * Double(max(outputTokens, 0))
        return Int(min(max(micros, 0), 1e12).rounded())
    }
}

/// Bounds on what readers say and keep.
package enum ReaderLimits {
    /// One answer of a program or server.
    package static let answerByteCount = 16 << 20
    /// The text of one page.
    package static let textByteCount = 1 << 20
    /// One table of an answer, merged cells included.
    package static let tableColumnCount = 256
    package static let tableCellCount = 100_000
    package static let keyByteCount = 4 << 10
    /// What a reader says of a failure; longer texts are cut.
    package static let messageByteCount = 300
    /// Pages that are remembered because a reader failed at them.
    package static let suspectCount = 1_000
    /// Answers that are kept until their results are stored.
    package static let keptAnswerCount = 10_000
}
