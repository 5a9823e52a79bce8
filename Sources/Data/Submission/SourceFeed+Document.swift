// The manifest of a book as it is, for an export that describes the same book.

extension SourceFeed {
    /// The IIIF manifest that `checkManifest` has found, and whose size it has bounded; nil for another kind of list. Blocks.
    package func iiifDocument() throws(SubmissionError) -> [UInt8]? {
        guard let manifest, book?.hasFileGroups == false else { return nil }
        var document: [UInt8]?
        try withManifest(manifest) { (source, name) throws(SubmissionError) in
            document = try BookManifest.whole(&source, name: name)
        }
        return document
    }
}
