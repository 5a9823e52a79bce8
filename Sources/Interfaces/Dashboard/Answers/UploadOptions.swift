// What the upload form offers.

/// The choices that a submission through this node accepts, and what it gets without one.
package struct UploadOptions: Encodable, Hashable, Sendable {
    /// Names of models, sorted; also "auto" if the language can be detected.
    package var languages: [String]
    package var defaultLanguage: String
    /// The levels whose models are installed, lowest first.
    package var qualities: [String]
    package var defaultQuality: String
    /// The default outputs, and the one that keeps uploads for their searchable PDFs.
    package var outputs: [String]

    package init(
        languages: [String], defaultLanguage: String, qualities: [String], defaultQuality: String, outputs: [String]
    ) {
        (self.languages, self.defaultLanguage) = (languages, defaultLanguage)
        (self.qualities, self.defaultQuality, self.outputs) = (qualities, defaultQuality, outputs)
    }
}
