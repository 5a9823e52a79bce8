// The batch and the options of a submission.

import ClusterModel
import FoundationEssentials
import ImageSources
internal import Wire

/// What a submission says before its entries. What is nil or empty is the batch's or the node's to decide.
package struct SubmitHeader: Sendable {
    /// What the paths of a caller outside the cluster stand for.
    package enum RemotePaths: Sendable { case uploads, checkedFiles }

    package var batch: String?
    package var language: String?
    let options: [String: String]
    /// Every language that a rule may give an entry.
    package var ruleLanguages: [String] = []
    package var priority: Int32 = 0
    package var dryRun: Bool = false
    package var sink: String?
    /// Absolute paths and URLs, which identify a batch without a name.
    package var sources: [[UInt8]] = []
    /// Whether an omitted option means the default, and so matches no batch with another value.
    package var exactOptions: Bool = false
    /// Set for a caller of the HTTP API, whose sources no repair may list again.
    package var remotePaths: RemotePaths?

    package init(language: String?, options: [String: String]) { (self.language, self.options) = (language, options) }

    var message: Ocr_V1_SubmitHeader {
        var header = Ocr_V1_SubmitHeader()
        (header.batch, header.language, header.sink) = (batch ?? "", language ?? "", sink ?? "")
        (header.ruleLanguages, header.priority) = (ruleLanguages, priority)
        (header.dryRun, header.exactOptions) = (dryRun, exactOptions)
        header.profile.options = .init(options)
        header.sources = sources.map { Data($0) }
        return header
    }
}

extension Ocr_V1_SubmitHeader {
    /// Removes all sources but S3 prefixes from the recipe, so that no repair lists them without the API's checks.
    ///
    /// - Parameter namesLocalFiles: its paths are files of this node, and were checked. Otherwise they name uploads.
    mutating func confine(namesLocalFiles: Bool = false) {
        let prefixes: [Data] = recipe.sources.filter { SourceReference(bytes: Array($0)).isInBucket }
        var confined = Ocr_V1_SubmitRecipe()
        confined.sources = prefixes
        confined.languageRules = recipe.languageRules
        confined.omitsSources =
            prefixes.isEmpty || prefixes.count < recipe.sources.count || recipe.hasManifest || recipe.readsInput
            || recipe.omitsSources
        confined.live = recipe.live
        if !namesLocalFiles { confined.origin = Data(NodeID.remoteCaller.bits.bytes) }
        recipe = confined
    }

}
