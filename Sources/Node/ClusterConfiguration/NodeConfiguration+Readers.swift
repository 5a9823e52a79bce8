// The configuration of fallback OCR engines for low-confidence pages: one `[readers.NAME]` table for each.

import ClusterModel

extension NodeConfiguration {
    /// One reader. Either `command` or `url` says what it is; Paddle, once installed, needs neither.
    package struct Reader: Hashable, Sendable {
        /// The model or service whose settings apply where the table has none.
        package enum Preset: String, CaseIterable, Sendable {
            case none = ""
            case olmOCR = "olmocr"
            case paddleOCRVL = "paddleocr-vl"
            case dotsOCR = "dots.ocr"
            case deepSeekOCR = "deepseek-ocr"
            case openAI = "openai"
            case gemini

            /// Ignores case, so that a model's name can be written as its authors do.
            package init?(rawValue: String) {
                guard let preset = Self.allCases.first(where: { $0.rawValue == rawValue.lowercased() }) else {
                    return nil
                }
                self = preset
            }
        }

        package enum AnswerFormat: String, CaseIterable, Sendable {
            case preset = ""
            case text, markdown, layout
        }

        /// A program that speaks the readers' protocol, and its arguments.
        package var command: [String] = []
        /// An OpenAI-compatible endpoint up to and with "/v1".
        package var url = ""
        package var model = ""
        /// The file with the key for it; never the key.
        package var keyFile = ""
        package var preset = Preset.none
        /// Empty or 0 in the next three takes the preset's value.
        package var prompt = ""
        package var answerTokenCount = 0
        package var imageSidePixels = 0
        package var answerFormat = AnswerFormat.preset
        /// Added to each request; the values are JSON.
        package var requestFields: [String: String] = [:]
        /// Left out of each request.
        package var omittedFields: [String] = []
        /// Tesseract's names; empty: all.
        package var languages: [String] = []
        /// Pages at the same time; 0 lets the node choose.
        package var parallelCount = 0
        /// By the clock, waits included.
        package var pageTimeout = Duration.seconds(300)
        /// Dollars.
        package var pagePrice = 0.0
        /// Dollars for a million tokens.
        package var inputPrice = 0.0
        package var outputPrice = 0.0
        /// Dollars; 0 if it is not set, and infinite for "none".
        package var spendingLimit = 0.0
        /// Resident memory of one process.
        package var memoryByteCount = 2 << 30
        package var sandbox = Switch.on
        /// What a program may read besides the system's files.
        package var readable: [String] = []

        package init() {}

        /// Nil if spending is not limited.
        package var dollarLimit: Double? { spendingLimit > 0 && spendingLimit.isFinite ? spendingLimit : nil }

        var hasPrice: Bool { pagePrice + inputPrice + outputPrice > 0 }
    }

    /// Whether an engine may get pages from a command that does not name it: it is free, and cannot reach the network.
    /// Even an endpoint on loopback may be a tunnel, and an engine without a table here is another node's.
    package func isLocalAndFree(reader name: String) -> Bool {
        guard let reader = readers[name] else { return name == Self.installableReader }
        return reader.url.isEmpty && reader.sandbox == .on && !reader.hasPrice
    }

    /// Why `[ocr] reader` does not apply; nil if it does, or is not set.
    package var defaultReaderProblem: String? {
        guard let name = ocr.profile.reader, !isLocalAndFree(reader: name) else { return nil }
        return "[ocr] reader is ignored, because \(name) may be paid or remote; pass --reader \(name) to use it"
    }

    /// The reader that `node readers install` makes: its table may do without a command.
    package static let installableReader = "paddle"
    static let readerCount = 16
    static let requestFieldCount = 64
}

extension ConfigurationKey {

    /// The keys of the table `[readers.NAME]`. They set `draftReader`, which the table's end makes a reader.
    package static func readerKeys(_ name: String) -> [ConfigurationKey] {
        let kinds: KeyValuePairs<String, Kind> = [
            "command": .texts(\.draftReader.command, .words, atMost: 64),
            "url": .text(\.draftReader.url, .storeURL),
            "model": .text(\.draftReader.model, .words),
            "key_file": .text(\.draftReader.keyFile, .path(mayBeEmpty: true)),
            "preset": .oneOf(\.draftReader.preset),
            "prompt": .text(\.draftReader.prompt, .words),
            "answer_tokens": .integerOrZero(\.draftReader.answerTokenCount, 256...1_000_000),
            "image_side": .integerOrZero(\.draftReader.imageSidePixels, 256...32_767),
            "answer_format": .oneOf(\.draftReader.answerFormat),
            "request": .fields(\.draftReader.requestFields, atMost: NodeConfiguration.requestFieldCount),
            "omit": .texts(
                \.draftReader.omittedFields, .label(mayBeEmpty: false), atMost: NodeConfiguration.requestFieldCount),
            "languages": .texts(\.draftReader.languages, .language(mayBeEmpty: false), atMost: 200),
            "parallel": .integer(\.draftReader.parallelCount, 0...256),
            "page_timeout": .duration(\.draftReader.pageTimeout, .seconds(1) ... .seconds(3_600)),
            "price_per_page": .decimal(\.draftReader.pagePrice, 0...1_000),
            "price_per_million_input_tokens": .decimal(\.draftReader.inputPrice, 0...100_000),
            "price_per_million_output_tokens": .decimal(\.draftReader.outputPrice, 0...100_000),
            "spending_limit": .limit(\.draftReader.spendingLimit, 0...1_000_000),
            "memory": .byteCount(\.draftReader.memoryByteCount, (64 << 20)...(1 << 40)),
            "sandbox": .oneOf(\.draftReader.sandbox),
            "readable": .texts(\.draftReader.readable, .path(mayBeEmpty: false), atMost: 64),
        ]
        return kinds.map { ConfigurationKey(table: "readers.\(name)", name: $0, kind: $1) }
    }
}
