// How images are to be read: the flags that `node submit`, `node run` and `node plan` share.

import ArgumentParser
import ClusterModel
import OCRClient
import Operations
import Submission

/// Options that decide the text of a page.
struct RecognitionOptions<Scope: FlagScope>: ParsableArguments {
    @Option(
        name: OptionNames.all("--language"),
        help: ArgumentHelp(
            "Language of the images, such as eng or deu+eng; auto detects it for each page. The default is auto at "
                + "--quality auto, and eng at the other levels.", valueName: "language"))
    var language: String?

    @OptionGroup var byPath: LanguageForOptions

    @OptionGroup var profile: ProfileFlags<Scope>

    func validate() throws { try LanguageOption.check(language) }

    var request: RecognitionRequest { RecognitionRequest(language: language, options: profile.asked) }
}

/// Options that depend on the path of a source.
struct LanguageForOptions: ParsableArguments {
    @Option(
        name: .customLong("language-for"), parsing: .singleValue,
        help: ArgumentHelp(
            "Language for sources whose path matches the pattern; the first match wins. Repeatable.",
            valueName: "glob=language"))
    var languageFor: [String] = []

    @Option(
        parsing: .singleValue,
        help: ArgumentHelp(
            "Take only files that match a pattern, such as '*.tif' or 'master/*'. Repeatable.", valueName: "glob"))
    var include: [String] = []

    @Option(
        parsing: .singleValue,
        help: ArgumentHelp("Leave out files that match a pattern, such as '*/thumbs/*'. Repeatable.", valueName: "glob")
    )
    var exclude: [String] = []

    @Option(
        help: ArgumentHelp(
            "Take a METS file's images from this group, such as DEFAULT or A+B, not the largest ones.",
            valueName: "use"))
    var fileGroup: String?

    func validate() throws {
        guard include.count + exclude.count <= SourceFilter.patternLimit, !(include + exclude).contains("") else {
            throw ValidationError(
                "--include and --exclude take at most \(SourceFilter.patternLimit) non-empty patterns.")
        }
        do {
            _ = try LanguageRules(languageFor.map { Array($0.utf8) })
        } catch {
            throw ValidationError("--language-for: \(error)")
        }
    }

    /// The sources of a command line with these rules. Throws for a rule that is none.
    func list(_ sources: [String], manifest: String?, isNullSeparated: Bool = false) throws -> SourceList {
        let arguments = RawArguments.process
        if isNullSeparated, !sources.contains("-") {
            Output.show(.warning("--null has no effect, because - is not among the sources"))
        }
        var list = SourceList(
            arguments.bytes(of: sources), manifest: manifest.map { arguments.bytes(of: $0) },
            isNullSeparated: isNullSeparated,
            rules: try LanguageRules(languageFor.map { arguments.bytes(of: $0) }))
        list.filter = SourceFilter(
            include: include.map { arguments.bytes(of: $0) }, exclude: exclude.map { arguments.bytes(of: $0) },
            fileGroup: fileGroup)
        return list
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
