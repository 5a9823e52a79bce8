// Among which languages `auto` chooses.

import ClusterModel
import Crypto

package enum LanguageCandidates {
    /// The languages that a specification leaves to choose from, the one to take where nothing tells them apart first.
    ///
    /// `auto` stands for all that are installed, English before the others; adapted models and those of whole scripts and
    /// of vertical text are candidates only where they are named. Named models are not opened.
    package static func names(_ specification: String, in directory: String) -> [String] {
        let named = (LanguageSpecification.names(in: specification) ?? []).dropFirst()
        guard named.isEmpty else { return Array(named) }
        let installed = ModelDirectory.installed(in: directory).filter { name in
            !name.hasSuffix("_vert") && !name.contains("/") && name.first?.isLowercase == true
                && !NamedModel(name, in: directory).properties.isAdapted
        }
        return installed.sorted { ($0 == "eng") == ($1 == "eng") ? $0 < $1 : $0 == "eng" }
    }

    /// 16 hexadecimal digits that stand for "eng:1a2b…,deu:…,osd:…": equal on nodes that would choose alike.
    package static func digest(ofModels models: String) -> String {
        HexText.text(SHA256.hash(data: Array(models.utf8)).prefix(8))
    }

    /// The candidates with their properties, one for each language in each script: a few lines cannot tell two models of a
    /// language apart. An adapted model comes before its base, and that before its other descendants. A named model
    /// gives way only to an adapted one.
    ///
    /// - Parameter recorded: what the batch allows plain `auto` to choose from; empty for all.
    static func models(_ specification: String, in directory: String, recorded: [String] = []) -> [NamedModel] {
        let isLimited: Bool = specification == LanguageSpecification.automatic && !recorded.isEmpty
        func rank(_ model: NamedModel) -> Int {
            model.properties.isAdapted ? 0 : model.name == model.properties.base ? 1 : 2
        }
        var models: [NamedModel] = []
        for model in names(specification, in: directory).map({ NamedModel($0, in: directory) })
        where !isLimited || recorded.contains(model.name) {
            let rival = models.firstIndex {
                $0.properties.base == model.properties.base && $0.properties.script == model.properties.script
                    && (specification == LanguageSpecification.automatic
                        || $0.properties.isAdapted != model.properties.isAdapted)
            }
            if let rival {
                if rank(model) < rank(models[rival]) { models[rival] = model }
            } else {
                models.append(model)
            }
        }
        return models
    }
}
