// How sources become documents: the flags that `node export` and `node run` share.

import ArgumentParser
import Operations
import Results
import ClusterModel
import Submission

/// `--join`, `--strip-extension` and `--omit-running-heads`.
struct DocumentFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Make one document of many files: 'folder' for each folder, or the path of a manifest for the files it lists.",
            valueName: "what"))
    var join: String?

    @Flag(help: "Name documents without the image's extension: 0001.txt and 0001.xml for 0001.tif.")
    var stripExtension: Bool = false

    @Flag(help: "Leave running heads and page numbers out of Markdown.")
    var omitRunningHeads: Bool = false

    @Option(
        help: ArgumentHelp(
            "The URL at which the output folder of IIIF manifests will be published (default: \(IIIFSite.usualURL)).",
            valueName: "url"))
    var baseURL: String?

    @Option(
        help: ArgumentHelp(
            "The URL of each image of a IIIF manifest, with {path}, {stem}, {id} or {page} (default: the source's "
                + "URL, or its path below --base-url).", valueName: "template"))
    var imageURL: String?

    /// Throws for URLs that are wrong, or that none of the formats uses.
    func checkURLs(for formats: [ExportFormat]) throws {
        guard formats.contains(.iiif) || baseURL ?? imageURL == nil else {
            throw OperationError.badUsage("--base-url and --image-url apply only to IIIF", hint: "add --format iiif")
        }
        try options.checkURLs()
    }

    var options: DocumentOptions {
        var options = DocumentOptions()
        options.join = join.map { $0 == "folder" ? .folder : .manifest(RawArguments.process.bytes(of: $0)) }
        options.stripsExtension = stripExtension
        options.omitsRunningHeads = omitRunningHeads
        (options.baseURL, options.imageURL) = (baseURL, imageURL)
        return options
    }
}
