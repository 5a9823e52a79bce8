// The signatures of a webhook (docs/guides/api.md#webhooks).
//
// The libraries of Standard Webhooks decode every secret from Base64, with or without "whsec_" and padding. Release 0.2 decoded
// only the complete form, and used any other as it stood. Where the two differ, a delivery carries both signatures.

import Crypto
import FoundationEssentials

/// A secret as its caller has written it.
struct WebhookSecret: Sendable {
    private static let prefix: String = "whsec_"

    /// The text itself, unless it has the standard form.
    private let literal: Data?
    /// Nil if it is not Base64.
    private let decoded: Data?

    init(_ text: String) {
        let hasPrefix: Bool = text.hasPrefix(Self.prefix)
        let encoded = String(text.dropFirst(hasPrefix ? Self.prefix.count : 0))
        let complete: Data? = Data(base64Encoded: encoded)
        decoded = complete ?? Data(base64Encoded: encoded + String(repeating: "=", count: -encoded.utf8.count & 3))
        literal = hasPrefix && complete != nil ? nil : Data(text.utf8)
    }

    /// For the caller who registers it; none for the standard form.
    var warnings: [String] {
        guard literal != nil else { return [] }
        let effect: String =
            decoded == nil
            ? "the webhook secret is not Base64, so a Standard Webhooks library needs it as raw bytes"
            : "the webhook will have two signatures, for its secret as text and as Base64"
        return [effect + "; prefer whsec_ followed by padded Base64"]
    }

    /// The value of `webhook-signature`.
    func signatures(of body: [UInt8], id: String, time: String) -> String {
        let signed: [UInt8] = Array("\(id).\(time).".utf8) + body
        return [literal, decoded].compactMap(\.self).map { key in
            "v1,"
                + Data(HMAC<SHA256>.authenticationCode(for: signed, using: SymmetricKey(data: key)))
                .base64EncodedString()
        }.joined(separator: " ")
    }
}
