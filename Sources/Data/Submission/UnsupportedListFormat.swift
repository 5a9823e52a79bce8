// Files that people give instead of a list, known by their first bytes.

internal import ClusterModel

enum UnsupportedListFormat {
    /// The name of a file format, and the fix that tells the user what to pass instead.
    struct Kind: Hashable {
        let name: String
        let fix: String
    }

    /// What first bytes belong to; nil for what may be a list.
    static func kind(of bytes: [UInt8]) -> Kind? {
        let workbookFix = "in the spreadsheet, save the sheet as CSV ('CSV UTF-8')"
        let kinds: [(magic: [UInt8], kind: Kind)] = [
            (Array("PK\u{3}\u{4}".utf8), Kind(name: "a workbook (.xlsx, .ods) or a ZIP archive", fix: workbookFix)),
            ([0xD0, 0xCF, 0x11, 0xE0], Kind(name: "a workbook (.xls)", fix: workbookFix)),
            ([0x1F, 0x8B], Kind(name: "compressed", fix: "unpack it first: gunzip")),
        ]
        if let found = kinds.first(where: { bytes.starts(with: $0.magic) }) { return found.kind }
        guard let format = bytes.withUnsafeBytes(ImageFormat.sniff) else { return nil }
        return Kind(
            name: format.isArchive ? "an archive" : "an image",
            fix: "pass images and folders as SOURCE, without --manifest")
    }
}
