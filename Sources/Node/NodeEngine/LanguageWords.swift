// What people call languages, and the models that they mean: "de", "ger", "German", "Deutsch" and "DEU" are deu.
//
// The names are in `LanguageNames`. A model that is installed always goes by its own name first.

import ClusterModel
import OCR
import PageFormats
import SystemSupport

package enum LanguageWords {
    /// A specification with the names of models for what people call them; nil when there is nothing to change, or a word may
    /// mean several.
    ///
    /// - Parameter installed: models that are not to be taken for anything else.
    package static func specification(_ text: String, installed: [String]) -> String? {
        let words = text.split(separator: "+").map(String.init)
        let names = words.enumerated().map { position, word in
            if installed.contains(word) || position == 0 && word == LanguageSpecification.automatic { return word }
            let models = models(for: word, installed: installed)
            return models.count == 1 ? models[0] : word
        }
        let specification = names.joined(separator: "+")
        return specification == text || LanguageSpecification.names(in: specification) == nil ? nil : specification
    }

    /// Whether a name is that of a published model, or one word for a language. No adapted model may have it.
    package static func isReserved(_ name: String) -> Bool {
        // "deu_letters" is a good name, although `isModel` takes it for a variant of "deu".
        guard !name.contains(where: "_-".contains) else { return special.values.contains { $0.contains(name) } }
        return isModel(name) || specification(name, installed: []) != nil
    }

    /// The models that a word may mean, whether they are installed or not; none for a word that is not known.
    package static func models(for word: String, installed: [String]) -> [String] {
        let plain = word.folded
        if let own = installed.first(where: { $0.folded == plain }) { return [own] }
        // Debian installs the models of scripts beside those of languages, and Tesseract's repository in a folder.
        if let own = installed.first(where: { "script/" + $0.folded == plain || $0.folded == "script/" + plain }),
            plain.hasPrefix("script/") || codesByName[plain] == nil
        {
            return [own]
        }
        // A custom model is not to be taken for the language that its name begins with.
        guard !word.contains(".") else { return [] }
        let parts = plain.split { $0 == "_" || $0 == "-" }.map(String.init)
        guard let first = parts.first else { return [] }
        // "jpn_vert" and "chi_tra" are models of their own, unlike the locales "deu_AT" and "zho_Hant".
        if first.count == 3, first != "zho", word.contains("_"), parts.dropFirst().contains(where: { $0.count > 2 }),
            catalogueCodes[first] ?? LanguageNames.codes[first] != nil
        {
            return [plain]
        }
        if let code = catalogueCodes[first] ?? LanguageNames.codes[first] {
            // "zh" alone may be either; "zh-TW" says which.
            if code == "zho", parts.count > 1 {
                let isTraditional =
                    !parts.contains("hans") && parts.contains { ["hant", "tw", "hk", "mo"].contains($0) }
                return [isTraditional ? "chi_tra" : "chi_sim"]
            }
            return special[code] ?? [code]
        }
        return codesByName[plain].map { special[$0] ?? [$0] } ?? []
    }

    /// Whether a catalogue says with this code that it does not know the language.
    package static func isUndetermined(_ word: String) -> Bool {
        ["und", "mul", "mis", "zxx"].contains(word.lowercased())
    }

    /// Whether a name has the form that models of languages have: whether advising a package of that name makes sense.
    package static func isModel(_ name: String) -> Bool {
        if name.hasPrefix("script/") || special.values.contains(where: { $0.contains(name) }) { return true }
        let code = String(name.prefix { $0 != "_" })
        return LanguageNames.codes[code] == code
            || ["frk", "equ", "osd"].contains(code) || ContributedModel.named(name) != nil
    }

    /// The three-letter code for each name, without case and accents.
    private static let codesByName: [String: String] = Dictionary(
        LanguageNames.rows.flatMap { row in row.names.map { ($0.folded, row.codes[0]) } },
        uniquingKeysWith: { first, _ in first })

    /// Other codes: those of library catalogues (ISO 639-2/B), and countries that people write.
    private static let catalogueCodes = [
        "alb": "sqi", "arm": "hye", "baq": "eus", "bur": "mya", "chi": "zho", "cze": "ces", "dut": "nld", "fre": "fra",
        "geo": "kat", "ger": "deu", "gre": "ell", "ice": "isl", "mac": "mkd", "mao": "mri", "may": "msa", "per": "fas",
        "rum": "ron", "slo": "slk", "tib": "bod", "wel": "cym", "cz": "ces", "dk": "dan", "gr": "ell", "jp": "jpn",
    ]

    /// Models that are not called by their language's code.
    private static let special = [
        "zho": ["chi_sim", "chi_tra"], "nob": ["nor"], "nno": ["nor"], "tgl": ["fil"], "kur": ["kmr"],
    ]

}
