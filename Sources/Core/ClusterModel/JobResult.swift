// The result of recognising a job: the text, statistics and other outputs of its pages, and the encoded form that is
// stored and replicated.

/// What was found out about a page before it was recognised. Only where the profile or the language `auto` asks for it.
package struct PageFindings: Hashable, Sendable {
    /// "Latin", "Fraktur", "Han", …, as Tesseract's detector calls scripts; nil where the page has too little text to tell,
    /// or nobody asked.
    package var script: String?
    /// How much better the script, and the way in which the page was found to lie, fit than the next best: 0 and more.
    package var scriptConfidence: Float
    package var orientationConfidence: Float
    /// Degrees by which the page was turned clockwise to level its lines; 0 where it was left as it was.
    package var skewDegrees: Float
    /// The models that recognised the page, where the job leaves their choice to the worker: "deu".
    package var language: String?

    package init(
        script: String? = nil, scriptConfidence: Float = 0, orientationConfidence: Float = 0, skewDegrees: Float = 0,
        language: String? = nil
    ) {
        self.script = script
        self.scriptConfidence = scriptConfidence
        self.orientationConfidence = orientationConfidence
        self.skewDegrees = skewDegrees
        self.language = language
    }
}

/// The result of one page.
package struct PageResult: Hashable, Sendable {
    /// UTF-8 text as Tesseract gives it; empty for a blank page.
    package var text: String
    /// Mean word confidence, 0...100; nil where there is no word.
    package var confidence: Float?
    package var wordCount: Int
    /// Pixels of the decoded page, after orientation was applied.
    package var width: Int
    package var height: Int
    /// Resolution that was used for recognition.
    package var dpi: Int
    /// Degrees by which the page was turned clockwise before recognition: 0, 90, 180 or 270, by the image's own orientation
    /// tag and by what was detected together.
    package var rotationDegrees: Int
    /// Whether no word was read. `isEmpty` tells whether there was anything to read.
    package var isBlank: Bool
    /// Nil where nothing was to be found out.
    package var findings: PageFindings?
    /// Not part of the digest.
    package var notes: PageNotes
    /// Its words with their layout, as `StoredPage` codes them with `text`; empty in results of releases up to 0.4. Not part
    /// of the digest, so that those releases agree on it.
    package var model: [UInt8] = []
    /// Set if people have corrected it. `text`, `model` and `wordCount` then include their corrections.
    package var corrected: CorrectedPage?

    package init(
        text: String, confidence: Float?, wordCount: Int, width: Int, height: Int, dpi: Int, rotationDegrees: Int,
        isBlank: Bool, findings: PageFindings? = nil, notes: PageNotes = .none
    ) {
        self.text = text
        self.confidence = confidence
        self.wordCount = wordCount
        self.width = width
        self.height = height
        self.dpi = dpi
        self.rotationDegrees = rotationDegrees
        self.isBlank = isBlank
        self.findings = findings
        self.notes = notes
    }

    /// The placeholder for a page that could not be read, in a file whose other pages were.
    package static func unread(_ failure: Failure) -> PageResult {
        PageResult(
            text: "", confidence: nil, wordCount: 0, width: 0, height: 0, dpi: 0, rotationDegrees: 0, isBlank: true,
            notes: PageNotes(damage: PageNotes.unreadMark + failure.text, isUnread: true))
    }

    /// What `--below-confidence` goes by: 0 if the page has a warning, however confident the words are. Nil for an empty
    /// page.
    package var reviewConfidence: Float? { notes.needsReview ? 0 : confidence }

    /// Whether the page has neither text nor anything else on it.
    package var isEmpty: Bool { isBlank && !notes.hasUnreadInk && !notes.isUnread }

    /// Whether two pages have the same size in pixels or on paper, apart from rotation. An unread page has no size.
    fileprivate func mayHaveSize(of other: PageResult) -> Bool {
        notes.isUnread || other.notes.isUnread
            || zip([width, height].sorted(), [other.width, other.height].sorted()).allSatisfy {
                $0 == $1 || abs(Double($0) * Double(other.dpi) - Double($1) * Double(dpi)) < Double(dpi + other.dpi)
            }
    }
}

/// What a profile asks for besides the text, of all pages of one job.
package struct OutputBody: Hashable, Sendable {
    /// Not `text`, which the pages have.
    package var kind: Profile.Output
    /// Uncompressed. `hocr`, `alto`, `tsv`: the pages' parts one after the other, without what stands around them in a
    /// file (elements `div class='ocr_page'`, elements `Page`, lines), numbered as in the whole file, from 1. `words`: a
    /// JSON array for each page, a line each. `pdf`: a whole file. `pdfLayer`: a line for each page, as `OCR.PageLayer`
    /// writes it.
    package var bytes: [UInt8]

    package init(kind: Profile.Output, bytes: [UInt8]) {
        self.kind = kind
        self.bytes = bytes
    }
}

/// The result of one job: all its pages, and what made them.
package struct JobResult: Hashable, Sendable {
    /// 1 or more pages in page order.
    package var pages: [PageResult]
    /// SHA-256 of the source's bytes, 32 bytes.
    package var sourceSHA256: [UInt8]
    /// "tesseract 5.3.0 leptonica-1.82.0".
    package var engine: String
    /// "deu:1a2b3c4d,eng:…": every model with the first 16 hexadecimal digits of its SHA-256.
    package var models: String
    /// 16 hexadecimal digits: digest of all the models among which the language was chosen; nil where the job names it. Not
    /// part of the digest.
    package var candidates: String?
    /// 16 hexadecimal digits: digest of the profile's canonical text.
    package var profileDigest: String
    /// The node that recognised it. Not part of the digest.
    package var node: NodeID
    /// Wall time of the recognition in the worker. Not part of the digest.
    package var milliseconds: Int
    /// Pages of the whole file where the job covers a part of it; nil where `pages` are all of them. Not part of the
    /// digest.
    package var filePageCount: Int?
    /// The job whose recognition this repeats; nil where the job's own image was recognised. Not part of the digest.
    package var reused: JobKey?
    /// What the profile asks for besides the text, in the order of `Profile.Output`, each kind once.
    package var outputs: [OutputBody]
    /// The digest of the whole result if this is a stub, which keeps only the statistics because the texts and outputs
    /// are in the batch's sink. Nil for a whole result.
    package var wholeDigest: Bits128?

    package init(
        pages: [PageResult], sourceSHA256: [UInt8], engine: String, models: String, profileDigest: String,
        node: NodeID, milliseconds: Int, filePageCount: Int? = nil, reused: JobKey? = nil, outputs: [OutputBody] = [],
        wholeDigest: Bits128? = nil, candidates: String? = nil
    ) {
        self.pages = pages
        self.sourceSHA256 = sourceSHA256
        self.engine = engine
        self.models = models
        self.profileDigest = profileDigest
        self.node = node
        self.milliseconds = milliseconds
        self.filePageCount = filePageCount
        self.reused = reused
        self.outputs = outputs
        self.wholeDigest = wholeDigest
        self.candidates = candidates
    }

    /// The languages that were found in the pages, each once, in their order: "deu+fra"; nil where the job names its own.
    package var foundLanguage: String? {
        var names: [String] = []
        for language in pages.compactMap(\.findings?.language) where !names.contains(language) {
            names.append(language)
        }
        return names.isEmpty ? nil : names.joined(separator: "+")
    }

    /// Whether texts and outputs are here, not in a sink only.
    package var isWhole: Bool { wholeDigest == nil }

    /// The text of all pages, separated by form feeds.
    package var text: String { pages.map(\.text).joined(separator: "\u{0C}") }
    /// The same with the texts that were not kept, of pages that have two.
    package var otherText: String {
        pages.map { $0.notes.readings.first?.otherText ?? $0.text }.joined(separator: "\u{0C}")
    }
    package var wordCount: Int { pages.reduce(0) { $0 + $1.wordCount } }
    /// Whether all pages are empty.
    package var isEmpty: Bool { pages.allSatisfy(\.isEmpty) }

    /// Pages that could not be read.
    package var unreadPageCount: Int { pages.count { $0.notes.isUnread } }

    /// The number of pages whose text comes from a fallback engine.
    package var fallbackPageCount: Int { pages.count { $0.notes.fallbackReading?.isKept ?? false } }

    /// What of the pages is damaged, each with its number in the file where there are several; nil where nothing is.
    ///
    /// - Parameter firstPage: number of the first page in the file.
    package func damage(firstPage: Int) -> String? {
        let isSingle = pages.count == 1
        let parts = pages.enumerated().compactMap { index, page in
            page.notes.damage.map { isSingle ? $0 : "page \(firstPage + index): \($0)" }
        }
        return parts.isEmpty ? nil : parts.joined(separator: "; ")
    }

    /// Mean confidence of all words, pages weighted by their words; nil where there is no word.
    package var confidence: Float? {
        var sum: Float = 0
        var words = 0
        for page in pages {
            guard let confidence = page.confidence, page.wordCount > 0 else { continue }
            sum += confidence * Float(page.wordCount)
            words += page.wordCount
        }
        return words == 0 ? nil : sum / Float(words)
    }
}

extension JobResult {
    /// Whether two results of one job are of the same document. Where a server may stamp each download, pages of the same
    /// number and size are enough. Those of a placeholder or an error image differ.
    package func isOfSameFile(as other: JobResult, at source: SourceReference) -> Bool {
        guard pages.count == other.pages.count else { return false }
        return sourceSHA256 == other.sourceSHA256
            || source.mayBeStamped && filePageCount == other.filePageCount
                && zip(pages, other.pages).allSatisfy { $0.mayHaveSize(of: $1) }
    }

    /// Whether this result should replace an earlier one of the same file. It must have fewer unread pages, more pages
    /// from a fallback engine, or fewer estimated word errors. Compares only statistics, because the texts may have left
    /// the cluster.
    package func isBetter(than first: JobResult) -> Bool {
        // The corrections will be applied to either.
        let first: JobResult = first.recognised
        guard unreadPageCount == first.unreadPageCount else { return unreadPageCount < first.unreadPageCount }
        // Its text was weighed against Tesseract's when it was read. Confidences of two engines cannot be compared.
        if fallbackPageCount != first.fallbackPageCount { return fallbackPageCount > first.fallbackPageCount }
        return wordCount > 0 && errorCount(beside: first) < first.errorCount(beside: self)
    }
}

/// A result as the ledger stores and peers exchange it: the encoded bytes and the digest over what recognition decided.
package struct StoredResult: Hashable, Sendable {
    /// First 128 bits of SHA-256 over the pages' text and statistics, engine, models and profile: equal for equal
    /// recognitions, whichever node made them.
    package let digest: Bits128
    /// `Results.ResultCodec` encoding of the `JobResult`; at most `Limits.resultByteCount`.
    package let body: [UInt8]

    package init(digest: Bits128, body: [UInt8]) {
        self.digest = digest
        self.body = body
    }
}
