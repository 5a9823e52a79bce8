// The recognition profile: the options that, together with the image and the language, determine a job's output.
//
// A new option is a property with a default and a row of `Profile.options`. Flags, cluster.conf, JSON, `redo`, digests, the
// wire and the ledger follow from that row.

/// OCR options that change the output. Two jobs with equal bytes and equal profile give equal text.
package struct Profile: Hashable, Sendable {
    /// One of `pageSegmentationModes`; 3 is "auto".
    package var pageSegmentationMode: Int
    /// Resolution to assume, one of `resolutions`; nil takes that of the image, or Tesseract's estimate where it has none.
    package var dpi: Int?
    /// What is produced. Text always.
    package var outputs: [Output]
    /// Which set of models recognises.
    package var models: ModelSet
    /// Whether pages that lie on their side or head are found and turned upright first.
    package var rotatesPages: Bool
    /// Whether skewed pages are straightened first.
    package var deskews: Bool
    /// How much extra work is done to improve a page's text, above all on low-confidence pages.
    package var quality: Quality
    /// Whether pages with large letters are read at a smaller size, which takes less time.
    package var shrinks: Bool
    /// The fallback OCR engine for low-confidence pages; nil for none. See `Batch.jobProfile`.
    package var reader: String?
    /// What becomes of the text that a PDF has already, and of the existing OCR of an image.
    package var existingText: ExistingText = .replace
    /// Whether the PDFs of images are PDF/A-2b.
    package var isArchival: Bool = false
    /// The picture whose pixels boxes count.
    package var coordinates: Coordinates = .upright
    /// Tesseract's variables as sorted lines of NAME=VALUE, and its user words and patterns, one per line.
    package var variables: String = ""
    package var userWords: String = ""
    package var userPatterns: String = ""
    /// Tesseract's engine mode. Only 1, LSTM, runs.
    package var engineMode: Int = 1

    /// The models that `Quality.auto` may use, which a batch records so that all nodes read alike: `lineModels`, and the
    /// languages among which it chooses. Without languages, it chooses among those of each node.
    package var autoModels: [String] = []

    /// Options and values of a later release, by name. They are stored and passed on, and their jobs are left to other nodes.
    package internal(set) var unknownOptions: [String: String] = [:]

    /// How much is done for the text of a page.
    package enum Quality: String, Hashable, CaseIterable, Sendable {
        /// Tesseract's result as it is.
        case plain
        /// A low-confidence page is enhanced and read again, and the better reading is kept.
        case better
        /// As `better`; the line model then rereads low-confidence words and ink that gave none.
        case best
        /// Each page gets as many of those stages as its estimated errors call for, and is rotated and deskewed if need be.
        case auto

        /// Whether it is among `Profile.laterPairs`, so that a node which does not know it leaves its jobs to others.
        package var isLater: Bool { self == .best || self == .auto }
    }

    /// What becomes of the text in a PDF.
    package enum ExistingText: String, Hashable, CaseIterable, Sendable {
        /// Visible text is extracted, and hidden text is recognised again.
        case replace
        /// Both are extracted.
        case keep
        /// Everything is recognised.
        case ignore
    }

    /// The picture whose pixels boxes count.
    package enum Coordinates: String, Hashable, CaseIterable, Sendable {
        /// The page after rotation and deskewing.
        case upright
        /// The file as it is stored.
        case source
    }

    /// Two sets of models for the same languages, each in a directory of its own.
    package enum ModelSet: String, Hashable, CaseIterable, Sendable {
        /// Those of `[ocr] tessdata`, which distributions install.
        case fast
        /// Those of `[ocr] tessdata_best`: slower and more exact.
        case best
    }

    /// What a recognition can give besides the text and its statistics.
    package enum Output: String, Hashable, CaseIterable, Sendable {
        /// UTF-8 text; part of every result.
        case text
        /// hOCR: HTML with the boxes of blocks, lines and words.
        case hocr
        /// ALTO XML.
        case alto
        /// A line for each box, fields separated by tabs.
        case tsv
        /// Words with boxes and confidences, as JSON.
        case words
        /// The image with the text invisibly behind it.
        case pdf
        /// That text alone, which is added to the original on delivery.
        case pdfLayer = "pdf-layer"

        /// In the order of their names; nil when one is unknown.
        package static func all(named names: [String]) -> [Output]? {
            let outputs = names.compactMap(Output.init)
            return outputs.count == names.count ? outputs : nil
        }
    }

    /// What stored options are relative to. The default of a submission is the node's.
    package static let standard = Profile()
    /// The line model among `autoModels`.
    package static let lineModel: String = "lines"
    /// The line model's detector and word lists among `autoModels`. It comes only together with `lineModel`.
    package static let handwritingModel: String = "handwriting"
    /// The installations of the line model. Each includes those before it.
    package static let lineModels: [String] = [lineModel, handwritingModel]

    /// Tesseract's page segmentation modes but 0 and 2, which do not recognise.
    package static let pageSegmentationModes = Set(1...13).subtracting([2])
    /// Dots per inch that Tesseract believes.
    package static let resolutions = 70...2_400

    package init(
        pageSegmentationMode: Int = 3, dpi: Int? = nil, outputs: [Output] = [.text], models: ModelSet = .fast,
        rotatesPages: Bool = false, deskews: Bool = false, quality: Quality = .plain, shrinks: Bool = false,
        reader: String? = nil
    ) {
        self.pageSegmentationMode = pageSegmentationMode
        self.dpi = dpi
        self.outputs = outputs
        self.models = models
        self.rotatesPages = rotatesPages
        self.deskews = deskews
        self.quality = quality
        self.shrinks = shrinks
        self.reader = reader
    }

    /// Whether Tesseract's detector of orientation may be needed for a page.
    package var needsDetector: Bool { rotatesPages || quality != .plain }

    /// Whether the detector must be installed. `Quality.auto` does without it.
    package var requiresDetector: Bool { rotatesPages || quality == .better || quality == .best }

    /// Whether the line model must be installed.
    package var needsLineModel: Bool { quality == .best || quality == .auto && autoModels.contains(Self.lineModel) }

    /// The languages among `autoModels`.
    package var autoLanguages: [String] { quality == .auto ? autoModels.filter { !Self.lineModels.contains($0) } : [] }

    /// Whether the handwriting stage must be installed.
    package var needsHandwriting: Bool { quality == .auto && autoModels.contains(Self.handwritingModel) }

    /// The smallest of `lineModels` that a node must have; nil if it needs none.
    package var requiredLineModel: String? {
        needsHandwriting ? Self.handwritingModel : needsLineModel ? Self.lineModel : nil
    }

    /// Whether user words or patterns are added to Tesseract's dictionary.
    package var hasWordLists: Bool { !(userWords.isEmpty && userPatterns.isEmpty) }

    /// The text that the digest of a profile covers; the language is that of the job.
    package func canonicalText(language: String) -> String {
        "v1;language=\(language);psm=\(pageSegmentationMode);dpi=\(dpi.map(String.init) ?? "auto");"
            + "outputs=\(outputs.map(\.rawValue).sorted().joined(separator: ","))"
            // Nothing where nothing was asked for: the digests of plain profiles stay as they always were.
            + (models == .fast ? "" : ";models=\(models.rawValue)") + (rotatesPages ? ";rotate" : "")
            + (deskews ? ";deskew" : "") + (quality == .better ? ";quality=better" : "")
            + (shrinks ? ";shrink" : "") + (reader.map { ";reader=\($0)" } ?? "")
            + laterPairs.map { ";\($0.name)=\($0.value)" }.joined()
    }
}

extension Profile {
    /// Stored and sent like an option, but chosen by the node that creates the batch.
    package static let recordedModels: Option = Option("auto_models", names: \.autoModels)
    /// `options` and `recordedModels`.
    package static let storedOptions: [Option] = options + [recordedModels]

    /// Every option, in the order in which help and JSON show them.
    package static let options: [Option] = [
        Option(
            "psm", \.pageSegmentationMode, allowed: pageSegmentationModes, expected: "1 or 3...13",
            help: "Tesseract's page segmentation mode."),
        Option(
            "dpi", \.dpi, allowed: Set(resolutions), expected: "70...2400",
            help: "Override the resolution stored in the image."),
        Option(
            "outputs", \.outputs,
            help:
                "Outputs in addition to text: hocr (also for markdown), alto, tsv, words (JSON with boxes), pdf-layer (searchable PDF from the "
                + "original), pdf (self-contained). Formats that are not named can still be exported."),
        Option(
            "models", flag: "model", \.models, noun: "set of models",
            help: "Model set: fast, or best (slower and more accurate)."),
        Option("rotate_pages", \.rotatesPages, help: "Rotate sideways and upside-down pages at --quality plain too."),
        Option("deskew", \.deskews, help: "Straighten every skewed page, however slightly it is skewed."),
        Option(
            "quality", \.quality, noun: "quality",
            help:
                "auto (the default): choose the steps for each page; plain: unmodified Tesseract output; better: enhance pages, read tables by rows and retry low-confidence pages; "
                + "best: also reread low-confidence words with the line model (node models install lines)."),
        Option("shrink", \.shrinks, help: "Downscale pages with large text, such as 600 dpi scans, for speed."),
        Option(
            "reader", \.reader, isValid: ReaderName.isValid, expected: "the name of a fallback engine (node readers)",
            help: "Fallback OCR engine for low-confidence pages (node readers); \"\" for none."),
        Option(
            "existing_text", \.existingText, noun: "treatment of existing text",
            help:
                "Text in PDFs, and ALTO, PAGE or hOCR beside images. replace: extract visible text, and use old OCR where it "
                + "is better than a new reading; keep: use both without recognition; ignore: recognise everything."),
        Option("pdfa", \.isArchival, help: "Write the PDFs of image files as PDF/A-2b."),
        Option(
            "coordinates", \.coordinates, noun: "coordinate system",
            help: "Boxes are in the pixels of the rotated and deskewed page (upright) or of the file (source)."),
        Option(
            "variables", flag: "variable", \.variables, .assignments, expected: TesseractVariables.expected,
            help: "Set a Tesseract variable, such as preserve_interword_spaces=1.", value: TesseractVariables.normalised
        ),
        Option(
            "user_words", \.userWords, .lines, expected: WordList.expected,
            help: "Words to add to Tesseract's dictionary, one per line.", value: WordList.normalised),
        Option(
            "user_patterns", \.userPatterns, .lines, expected: WordList.expected,
            help: "Patterns to add to Tesseract's dictionary, one per line.", value: WordList.normalised),
        Option(
            "oem", \.engineMode, allowed: [1], synonyms: [3: 1], expected: "1 or 3, the LSTM engine",
            help: "Tesseract's engine mode: 1 or 3, which both select the LSTM engine."),
    ]
}
