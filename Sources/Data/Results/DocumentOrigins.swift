// Which source each document of an output folder came from: `.ocr-sources`.
//
// The file is a log. Each entry has three fields, each ended by NUL: the document's path in the folder, its source, and the
// start of the source's SHA-256 in hexadecimal. A later entry for a path replaces an earlier one. A document without an entry
// has an unknown source.

import ClusterModel
internal import Glibc
import SystemPackage
import SystemSupport

/// The origins of the documents in one folder, all in memory.
struct DocumentOrigins {
    struct Origin: Equatable {
        let source: SourceReference
        /// The first 64 bits of the source's SHA-256.
        let content: UInt64
    }

    private static let fieldCount: Int = 3

    private let path: [UInt8]
    private(set) var byDocument: [[UInt8]: Origin] = [:]
    private var unsaved: [UInt8] = []
    /// Whether the file has entries that are replaced, removed or cut short, and so is rewritten.
    private var isUntidy: Bool = false

    var isChanged: Bool { isUntidy || !unsaved.isEmpty }

    init(in folder: [UInt8]) throws(ExportError) {
        path = folder + Array("/.ocr-sources".utf8)
        let file = CPath.with(path) { open($0, O_RDONLY | O_NOFOLLOW | O_CLOEXEC) }
        guard file >= 0 else {
            if errno == ENOENT { return }
            throw .system("\(SourceReference(bytes: path).text) cannot be read")
        }
        defer { close(file) }
        var fields: [[UInt8]] = [[]]
        try FileDescriptor.readPieces(of: file, SourceReference(bytes: path).text) { piece throws(ExportError) in
            for byte in piece {
                if byte == 0 { fields.append([]) } else { fields[fields.count - 1].append(byte) }
                guard fields.count > Self.fieldCount else { continue }
                if Self.isInside(fields[0]), let content = UInt64(String(decoding: fields[2], as: UTF8.self), radix: 16)
                {
                    byDocument[fields[0]] = Origin(source: SourceReference(bytes: fields[1]), content: content)
                }
                fields = [[]]
            }
        }
        isUntidy = fields != [[]]
    }

    /// Anybody who can write to the folder can edit the file, and `--prune` removes what it names.
    private static func isInside(_ document: [UInt8]) -> Bool {
        document.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).allSatisfy {
            !$0.isEmpty && !$0.elementsEqual("..".utf8)
        }
    }

    /// Records an origin; nil forgets the document.
    mutating func note(_ origin: Origin?, of document: [UInt8]) {
        let before: Origin? = byDocument[document]
        guard before != origin else { return }
        byDocument[document] = origin
        if before != nil { isUntidy = true }
        if let origin { unsaved += Self.entry(document, origin) }
    }

    mutating func save() throws(ExportError) {
        if isUntidy {
            try OutputFile.replace(path, with: byDocument.flatMap { Self.entry($0.key, $0.value) })
        } else if !unsaved.isEmpty {
            let file = CPath.with(path) { open($0, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0o666) }
            guard file >= 0 else { throw .unwritable(path) }
            defer { close(file) }
            // After a failed write, the end of the file is unknown.
            isUntidy = true
            try OutputFile.writeAll(unsaved, to: file, name: path)
        }
        (unsaved, isUntidy) = ([], false)
    }

    private static func entry(_ document: [UInt8], _ origin: Origin) -> [UInt8] {
        [document, origin.source.bytes, Array(String(origin.content, radix: 16).utf8)].flatMap { $0 + [0] }
    }
}
