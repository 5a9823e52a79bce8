// Models that `models install fast` gets from other publishers than Tesseract. No distribution packages them.

/// Where such a model is published, and its pinned content.
package struct ContributedModel: Sendable {
    /// On GitHub, as "OWNER/REPOSITORY/COMMIT".
    package let revision: String
    /// Its path there, without the extension.
    package let publishedName: String
    package let sha256: String

    private static let all: [ContributedModel] = [
        // Mannheim University Library; Apache-2.0.
        ContributedModel(
            revision: "JKamlah/tessdata_fast_ubma/9ad6b14bb3afd2d8e1275800103eb47652472132",
            publishedName: "script/frak2021",
            sha256: "ed0bd09e1f4ac2c1b954edaa3c5c29506ae0dc3d3a9d5d43ee0f9bccba80661b")
    ]

    /// The model of a name, with or without its folder.
    package static func named(_ name: String) -> ContributedModel? {
        all.first { $0.publishedName == name || $0.publishedName.hasSuffix("/" + name) }
    }
}
