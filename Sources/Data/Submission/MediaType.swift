// What the media type that a METS file or a IIIF manifest declares says about a file that is no image.

/// Types are given in lower case, and may have parameters.
enum MediaType {
    /// Parts of the types of files with pages. One that names XML, but is none, is a package of it such as DOCX.
    private static let documentMarks: [String] = ["pdf", "zip", "xml", "json"]

    /// Whether it is a transcription or metadata.
    static func isText(_ type: String) -> Bool {
        let own: Substring = type.prefix { $0 != ";" && $0 != " " }
        let syntax: Substring? = own.split { "/+-.".contains($0) }.last
        return own.hasPrefix("text/") || syntax == "xml" || syntax == "json"
    }

    /// Whether it is sound or a film.
    static func isRecording(_ type: String) -> Bool { type.hasPrefix("audio/") || type.hasPrefix("video/") }

    /// Whether it may have any number of pages.
    static func isDocument(_ type: String) -> Bool {
        !type.hasPrefix("image/") && !isText(type) && !isRecording(type) && documentMarks.contains(where: type.contains)
    }
}
