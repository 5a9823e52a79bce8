// The opaque fields of a submission's record in the catalogue: its recipe and its cursor (Protos/admin.proto).

internal import SwiftProtobuf

/// Converts recipes and cursors to and from the bytes that the core replicates.
package enum SubmissionCodec {
    package static func bytes(_ recipe: Ocr_V1_SubmitRecipe) -> [UInt8] { (try? recipe.serializedBytes()) ?? [] }

    package static func bytes(_ cursor: Ocr_V1_SubmissionCursor) -> [UInt8] { (try? cursor.serializedBytes()) ?? [] }

    /// Nil when the record has no recipe, or a malformed one.
    package static func recipe(_ bytes: [UInt8]) -> Ocr_V1_SubmitRecipe? {
        bytes.isEmpty ? nil : try? Ocr_V1_SubmitRecipe(serializedBytes: bytes)
    }

    /// A malformed cursor reads as the start: repeating work is harmless.
    package static func cursor(_ bytes: [UInt8]) -> Ocr_V1_SubmissionCursor {
        (try? Ocr_V1_SubmissionCursor(serializedBytes: bytes)) ?? Ocr_V1_SubmissionCursor()
    }
}
