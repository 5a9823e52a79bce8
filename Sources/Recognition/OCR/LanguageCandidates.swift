// Among which languages `auto` chooses, and which scripts they are written in.

import ClusterModel
import Crypto

package enum LanguageCandidates {
    /// The languages that a specification leaves to choose from, the one to take where nothing tells them apart first.
    ///
    /// `auto` stands for all that are installed, English before the others; models of whole scripts and of vertical text are
    /// candidates only where they are named.
    package static func names(_ specification: String, in directory: String) -> [String] {
        let named = (LanguageSpecification.names(in: specification) ?? []).dropFirst()
        guard named.isEmpty else { return Array(named) }
        let installed = ModelDirectory.installed(in: directory).filter { name in
            !name.hasSuffix("_vert") && !name.contains("/") && name.first?.isLowercase == true
        }
        return installed.sorted { ($0 == "eng") == ($1 == "eng") ? $0 < $1 : $0 == "eng" }
    }

    /// 16 hexadecimal digits that stand for "eng:1a2b…,deu:…,osd:…": equal on nodes that would choose alike.
    package static func digest(ofModels models: String) -> String {
        HexText.text(SHA256.hash(data: Array(models.utf8)).prefix(8))
    }

    /// The script of a model, as Tesseract's detector calls it. A model that nobody knows is taken for one of Latin.
    static func script(of language: String) -> String {
        let name = language.split(separator: "/").last.map(String.init) ?? language
        let plain = name.hasSuffix("_vert") ? String(name.dropLast(5)) : name
        return scripts[plain] ?? "Latin"
    }

    private static let scripts: [String: String] = {
        let languages: [String: String] = [
            "Arabic": "ara fas kur_ara pus snd uig urd Arabic", "Armenian": "hye Armenian",
            "Bengali": "asm ben Bengali", "Canadian_Aboriginal": "iku Canadian_Aboriginal", "Cherokee": "chr Cherokee",
            "Cyrillic": "aze_cyrl bel bul kaz kir mkd mon rus srp tat tgk ukr uzb_cyrl Cyrillic",
            "Devanagari": "hin mar nep san Devanagari", "Ethiopic": "amh tir Ethiopic",
            "Fraktur": "frk deu_latf dan_frak deu_frak slk_frak Fraktur", "Georgian": "kat kat_old Georgian",
            "Greek": "ell grc Greek", "Gujarati": "guj Gujarati", "Gurmukhi": "pan Gurmukhi",
            "Han": "chi_sim chi_tra HanS HanT", "Hebrew": "heb yid Hebrew", "Japanese": "jpn Japanese",
            "Kannada": "kan Kannada", "Khmer": "khm Khmer", "Korean": "kor Hangul", "Lao": "lao Lao",
            "Malayalam": "mal Malayalam", "Myanmar": "mya Myanmar", "Oriya": "ori Oriya", "Sinhala": "sin Sinhala",
            "Syriac": "syr Syriac", "Tamil": "tam Tamil", "Telugu": "tel Telugu", "Thaana": "div Thaana",
            "Thai": "tha Thai", "Tibetan": "bod dzo Tibetan",
        ]
        var scripts: [String: String] = [:]
        for (script, names) in languages {
            for name in names.split(separator: " ") { scripts[String(name)] = script }
        }
        return scripts
    }()
}
