// How sources become documents: the flags that `node export` and `node run` share.

import ArgumentParser
import Operations
import Submission

/// `--join`, `--strip-extension` and `--omit-running-heads`.
package struct DocumentFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Make one document of many files: 'folder' for each folder, or the path of a manifest for the files it lists.",
            valueName: "what"))
    package var join: String?

    @Flag(help: "Name documents without the image's extension: 0001.txt and 0001.xml for 0001.tif.")
    package var stripExtension: Bool = false

    @Flag(help: "Leave running heads and page numbers out of Markdown.")
    package var omitRunningHeads: Bool = false

    package init() {}

    var options: DocumentOptions {
        var options = DocumentOptions()
        options.join = join.map { $0 == "folder" ? .folder : .manifest(RawArguments.process.bytes(of: $0)) }
        options.stripsExtension = stripExtension
        options.omitsRunningHeads = omitRunningHeads
        return options
    }
}
