// What decides a recognition's output besides the bytes of the image.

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
    /// Whether pages that are askew are straightened first.
    package var deskews: Bool
    /// What is done for a page that was read with doubt.
    package var quality: Quality
    /// Whether pages with large letters are read at a smaller size, which takes less time.
    package var shrinks: Bool
    /// The second reader, to which pages go that Tesseract doubts; nil: none does. See `Batch.jobProfile`.
    package var reader: String?

    /// How much is done for the text of a page.
    package enum Quality: String, Hashable, CaseIterable, Sendable {
        /// Tesseract's result as it is.
        case plain
        /// A doubtful page is prepared and read again, and the better reading is kept.
        case better
    }

    /// Two sets of models for the same languages, each in a directory of its own.
    package enum ModelSet: String, Hashable, CaseIterable, Sendable {
        /// Those of `[ocr] tessdata`, which distributions install.
        case fast
        /// Those of `[ocr] tessdata_best`: slower and more exact.
        case best
    }

    /// What a recognition can give besides the text and its figures.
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

        /// In the order of their names; nil when one is unknown.
        package static func all(named names: [String]) -> [Output]? {
            let outputs = names.compactMap(Output.init)
            return outputs.count == names.count ? outputs : nil
        }
    }

    package static let standard = Profile()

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
    package var needsDetector: Bool { rotatesPages || quality == .better }

    /// The text that the digest of a profile covers; the language is that of the job.
    package func canonicalText(language: String) -> String {
        "v1;language=\(language);psm=\(pageSegmentationMode);dpi=\(dpi.map(String.init) ?? "auto");"
            + "outputs=\(outputs.map(\.rawValue).sorted().joined(separator: ","))"
            // Nothing where nothing was asked for: the digests of plain profiles stay as they always were.
            + (models == .fast ? "" : ";models=\(models.rawValue)") + (rotatesPages ? ";rotate" : "")
            + (deskews ? ";deskew" : "") + (quality == .plain ? "" : ";quality=\(quality.rawValue)")
            + (shrinks ? ";shrink" : "") + (reader.map { ";reader=\($0)" } ?? "")
    }
}

extension Profile {
    /// One property of a profile as text, for whoever passes on or shows all of them.
    package struct Option: Sendable {
        /// As in `node batches --json`.
        package let name: String
        /// Its value in a profile; empty for none.
        package let text: @Sendable (Profile) -> String
        /// Sets what `text` gave. Returns false, and changes nothing, for what is no value of its type.
        package let set: @Sendable (inout Profile, String) -> Bool

        fileprivate init<Value>(
            _ name: String, _ path: any WritableKeyPath<Profile, Value> & Sendable,
            text: @escaping @Sendable (Value) -> String, value: @escaping @Sendable (String) -> Value?
        ) {
            self.name = name
            self.text = { text($0[keyPath: path]) }
            set = { profile, text in
                guard let value = value(text) else { return false }
                profile[keyPath: path] = value
                return true
            }
        }

        fileprivate init(_ name: String, flag path: any WritableKeyPath<Profile, Bool> & Sendable) {
            self.init(name, path, text: { String($0) }, value: { Bool($0) })
        }
    }

    /// All properties of a profile.
    package static let options = [
        Option("psm", \.pageSegmentationMode, text: { String($0) }, value: { Int($0) }),
        Option(
            "dpi", \.dpi, text: { $0.map { String($0) } ?? "" },
            value: { $0.isEmpty ? .some(nil) : Int($0).map { .some($0) } }),
        Option(
            "outputs", \.outputs, text: { $0.map(\.rawValue).joined(separator: ",") },
            value: { Output.all(named: $0.split(separator: ",").map(String.init)) }),
        Option("models", \.models, text: { $0.rawValue }, value: { ModelSet(rawValue: $0) }),
        Option("rotate_pages", flag: \.rotatesPages),
        Option("deskew", flag: \.deskews),
        Option("quality", \.quality, text: { $0.rawValue }, value: { Quality(rawValue: $0) }),
        Option("shrink", flag: \.shrinks),
        Option("reader", \.reader, text: { $0 ?? "" }, value: { .some($0.isEmpty ? nil : $0) }),
    ]

    /// How many options are set that the first release does not know: a copy that came by it has lost them.
    var laterOptionCount: Int { (quality == .plain ? 0 : 1) + (shrinks ? 1 : 0) + (reader == nil ? 0 : 1) }
}
