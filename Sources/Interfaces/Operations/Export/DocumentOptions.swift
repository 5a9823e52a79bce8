// How the sources of an export or a run become documents.

import ClusterModel
import Submission

/// `--join`, `--strip-extension`, `--omit-running-heads`, `--originals`, `--base-url` and `--image-url`.
package struct DocumentOptions: Sendable {
    /// Which sources become one document.
    package enum Join: Hashable, Sendable {
        /// Those of each folder, in natural order.
        case folder
        /// Those that a manifest names, in its order.
        case manifest([UInt8])
    }

    /// Originals whose names begin with `old` are now at `new`.
    package struct Relocation: Hashable, Sendable {
        let old: [UInt8]
        let new: [UInt8]

        /// Reads "OLD=NEW", two folders or prefixes.
        package init(_ text: [UInt8]) throws {
            let sides: [ArraySlice<UInt8>] = text.split(separator: UInt8(ascii: "="), maxSplits: 1)
            guard sides.count == 2 else {
                throw OperationError.badUsage("--originals takes OLD=NEW", hint: "for example: /mnt/scans=/srv/scans")
            }
            func folder(_ given: ArraySlice<UInt8>) throws -> [UInt8] {
                let path: [UInt8] = try SourceFeed.absolute(Array(given))
                return path.last == UInt8(ascii: "/") ? path : path + [UInt8(ascii: "/")]
            }
            (old, new) = (try folder(sides[0]), try folder(sides[1]))
        }
    }

    package var join: Join?
    /// The file group of a METS file to join; nil takes what the batch has.
    package var fileGroup: String?
    package var stripsExtension: Bool = false
    package var omitsRunningHeads: Bool = false
    package var relocations: [Relocation] = []
    /// Where IIIF manifests will be published, and the template for the URLs of their images.
    package var baseURL: String?
    package var imageURL: String?
    /// The list that the sources came from, if it is not the one to join.
    package var manifest: [UInt8]?

    package init() {}

    /// Throws for a URL that a manifest cannot have.
    package func checkURLs() throws(OperationError) {
        for case (let name, let url?) in [("base", baseURL), ("image", imageURL)] {
            let plain: String = ["{path}", "{stem}", "{id}", "{page}"].reduce(url) {
                name == "image" ? $0.replacing($1, with: "x") : $0
            }
            let forbidden: String = "\"<>\\^`{|}#" + (name == "base" ? "?" : "")
            let source = SourceReference(bytes: Array(plain.utf8))
            guard source.remoteScheme != nil, !source.isInBucket, source.withoutSecrets == source,
                plain.utf8.allSatisfy({ (0x21..<0x7F).contains($0) && !forbidden.utf8.contains($0) }),
                name == "base" || plain != url
            else {
                throw .badUsage(
                    "the \(name) URL must be a percent-encoded http(s) URL without credentials"
                        + (name == "base" ? " or a query" : ", with {path}, {stem}, {id} or {page}"),
                    hint: "for example: https://example.org/" + (name == "base" ? "iiif/" : "scans/{stem}.jpg"))
            }
        }
    }
}
