// How the sources of an export or a run become documents.

import ClusterModel
import Submission

/// `--join`, `--strip-extension`, `--omit-running-heads` and `--originals`.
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

    package init() {}
}
