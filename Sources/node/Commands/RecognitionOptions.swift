// How images are to be read: the flags that `node submit`, `node run` and `node plan` share.

import ArgumentParser
internal import ClusterModel
internal import Submission
internal import Wire

/// Options that decide the text of a page.
package struct RecognitionOptions: ParsableArguments {
    @Option(
        name: [.long, .customShort("l"), .customLong("lang")],
        help: ArgumentHelp(
            "Language of the images, such as eng or deu+eng; auto detects it for each page.", valueName: "language"))
    package var language: String?

    @OptionGroup package var byPath: LanguageForOptions

    @Option(help: ArgumentHelp("Model set: fast, or best (slower and more accurate).", valueName: "models"))
    package var model: String?

    @OptionGroup package var page: PageOptions

    @Option(
        help: ArgumentHelp(
            "Fallback OCR engine for low-confidence pages (node readers); \"\" for none.",
            valueName: "name"))
    package var reader: String?

    package init() {}

    package func validate() throws {
        try LanguageOption.check(language)
        try Profile.ModelSet.check(model, flag: "--model")
        if let reader, !reader.isEmpty { try ReaderOption.check(reader) }
    }

    /// Writes what was asked for into the head of a submission; the rest stays with the batch or the node.
    func apply(to header: inout Ocr_V1_SubmitHeader, _ rules: LanguageRules) {
        header.language = language ?? ""
        header.ruleLanguages = rules.languages
        if let model { header.profile.models = model }
        page.apply(to: &header.profile)
        if let reader { header.profile.reader = reader }
    }
}

/// Languages by path.
package struct LanguageForOptions: ParsableArguments {
    @Option(
        name: .customLong("language-for"), parsing: .singleValue,
        help: ArgumentHelp(
            "Language for sources whose path matches the pattern; the first match wins.", valueName: "glob=language"))
    package var languageFor: [String] = []

    package init() {}

    package func validate() throws {
        do {
            _ = try LanguageRules(languageFor.map { ($0, Array($0.utf8)) })
        } catch {
            throw ValidationError("--language-for: \(error)")
        }
    }

    /// The languages of single sources. Throws for a rule that is none.
    func rules() throws -> LanguageRules {
        let arguments = RawArguments.process
        return try LanguageRules(languageFor.map { ($0, arguments.bytes(of: $0)) })
    }
}

/// How pages are read; what is left out is the batch's or the node's to say.
package struct PageOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Tesseract's page segmentation mode.", valueName: "n"))
    package var psm: UInt32?

    @Option(help: ArgumentHelp("Override the resolution stored in the image.", valueName: "n"))
    package var dpi: UInt32?

    @Flag(inversion: .prefixedNo, help: "Automatically rotate pages that are sideways or upside down.")
    package var rotatePages: Bool?

    @Flag(inversion: .prefixedNo, help: "Straighten skewed pages.")
    package var deskew: Bool?

    @Option(
        help: ArgumentHelp(
            "plain: unmodified Tesseract output; better: enhance low-confidence pages and recognise them again.",
            valueName: "quality"))
    package var quality: String?

    @Flag(inversion: .prefixedNo, help: "Downscale pages with large text, such as 600 dpi scans, for speed.")
    package var shrink: Bool?

    package init() {}

    package func validate() throws { try Profile.Quality.check(quality, flag: "--quality") }

    /// Writes down what was asked for, and leaves the rest.
    func apply(to profile: inout Ocr_V1_ProfileMessage) {
        if let psm { profile.pageSegmentationMode = psm }
        if let dpi { profile.dpi = dpi }
        if let rotatePages { profile.rotatePages = rotatePages }
        if let deskew { profile.deskew = deskew }
        if let quality { profile.quality = quality }
        if let shrink { profile.shrink = shrink }
    }
}

extension ProfileChoice {
    /// Throws `ValidationError` for an unknown name.
    static func check(_ name: String?, flag: String) throws {
        guard let name else { return }
        do {
            _ = try Self(asked: name)
        } catch {
            throw ValidationError("\(flag): \(error).")
        }
    }
}

enum LanguageOption {
    /// Throws `ValidationError` for what is no language.
    static func check(_ language: String?) throws {
        if let language, LanguageSpecification.written(language) == nil {
            throw ValidationError("'\(language)' is not a valid language; examples: eng, deu+eng, auto")
        }
    }
}
