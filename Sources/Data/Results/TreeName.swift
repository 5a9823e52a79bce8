// Names of files and folders in a tree of documents.

import ClusterModel

enum TreeName {
    /// Longest name that file systems take.
    private static let byteLimit = 255

    /// The components of a source's path that can be names; what could lead out of the folder is replaced.
    static func components(of source: SourceReference) -> [[UInt8]] {
        let parts = source.bytes.split(separator: UInt8(ascii: "/")).map { component -> [UInt8] in
            if component.elementsEqual(".".utf8) { return Array("%2E".utf8) }
            if component.elementsEqual("..".utf8) { return Array("%2E%2E".utf8) }
            return component.map { $0 == 0 ? UInt8(ascii: "_") : $0 }
        }
        return parts.isEmpty ? [Array("source".utf8)] : parts
    }

    static func commonPrefix(_ left: [[UInt8]], _ right: [[UInt8]]) -> [[UInt8]] {
        zip(left, right).prefix { $0 == $1 }.map(\.0)
    }

    /// "scan.png.txt"; a name that would be too long is cut and gets a hash of the whole.
    ///
    /// - Parameter isBare: "scan.txt", and "scan.xml" for ALTO, as programs want it that pair files by their names.
    /// - Parameter piece: the `nameMark` of a `DocumentPiece`.
    static func file(
        _ name: [UInt8], _ kind: TreeKind, piece: String = "", isBare: Bool = false, distinguishedBy mark: String? = nil
    ) -> [UInt8] {
        let suffix: String = piece + (isBare && kind == .alto ? ".xml" : kind.ending)
        let ending = Array(((mark.map { "~\($0)" } ?? "") + suffix).utf8)
        let dot: Int? = isBare && ImageFormat.hasExtension(name) ? name.lastIndex(of: UInt8(ascii: ".")) : nil
        return shortened(Array(name[..<(dot ?? name.endIndex)]), reserving: ending.count) + ending
    }

    /// What tells the files of a document's pages apart: ".p0003".
    static func mark(ofPage number: Int) -> String {
        ".p" + String(repeating: "0", count: max(0, 4 - String(number).count)) + String(number)
    }

    /// A folder is called as it is. One that ends like a document could meet a file of that name, and some names are those
    /// of the export's own files: it gets a "~".
    static func folder(_ name: [UInt8], _ kind: TreeKind) -> [UInt8] {
        let clashes =
            name.suffix(kind.ending.utf8.count).elementsEqual(kind.ending.utf8)
            || own.contains { name.elementsEqual($0.utf8) }
        let ending: [UInt8] = clashes ? [UInt8(ascii: "~")] : []
        return shortened(name, reserving: ending.count) + ending
    }

    /// Returns the components of the path of a source's document, relative to an output folder that mirrors the tree
    /// below `base`. A source outside `base` keeps its whole path. Nobody can be asked whether the path is free, so what was
    /// altered on the way from the source's own path has the job in its name.
    static func path(
        of source: SourceReference, below base: [[UInt8]] = [], _ kind: TreeKind, piece: String = "",
        isBare: Bool = false, job: String
    ) -> [[UInt8]] {
        let parts = components(of: source)
        let isBelow = parts.count > base.count && parts.starts(with: base)
        let rest = isBelow ? Array(parts.dropFirst(base.count)) : parts
        let folders = rest.dropLast().map { folder($0, kind) }
        let name = rest.last ?? []
        let plain = file(name, kind, piece: piece)
        let slashes = source.bytes.count { $0 == UInt8(ascii: "/") }
        let isSame =
            plain == name + Array((piece + kind.ending).utf8) && folders.elementsEqual(rest.dropLast())
            && source.bytes.split(separator: UInt8(ascii: "/")).elementsEqual(parts, by: { $0.elementsEqual($1) })
            && slashes <= parts.count
        return folders + [file(name, kind, piece: piece, isBare: isBare, distinguishedBy: isSame ? nil : job)]
    }

    /// What an export puts beside the documents.
    static let index = "index.jsonl"
    static let manifest = "manifest.json"
    static let failures = "failures.jsonl"
    private static let own = [index, manifest, failures]

    private static func shortened(_ name: [UInt8], reserving count: Int) -> [UInt8] {
        if name.count + count <= byteLimit { return name }
        var cut = Array(name.prefix(byteLimit - count - 17))
        // Not inside of a UTF-8 character.
        while let last = cut.last, last & 0xC0 == 0x80 { cut.removeLast() }
        if let last = cut.last, last & 0xC0 == 0xC0 { cut.removeLast() }
        return cut + "~".utf8 + Bits128(high: hash(name), low: 0).hex.utf8.prefix(16)
    }

    /// FNV-1a, 64 bits: tells long names apart, and is the same in every run.
    private static func hash(_ bytes: [UInt8]) -> UInt64 {
        bytes.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x0000_0100_0000_01B3 }
    }
}

extension SourceReference {
    /// An upload without the digest that the node has added to its name; any other source as it is.
    package var asUploaded: SourceReference {
        guard bytes.starts(with: "/uploads/".utf8),
            let match = text.wholeMatch(of: #/(/uploads/.+)\.[89ab][0-9a-f]{15}(\.[^./]*|)/#)
        else { return self }
        return SourceReference(path: String(match.1 + match.2))
    }

    /// What a document calls its image. Documents are passed on, so a file or an object goes without its folders.
    var fileName: String { isOnWeb ? text : lastName }

    /// The last component of its path.
    var lastName: String { SourceReference(bytes: TreeName.components(of: asUploaded).last ?? []).text }
}
