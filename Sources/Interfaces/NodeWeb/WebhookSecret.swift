// The signatures of a webhook (docs/guides/api.md#webhooks).
//
// The libraries of Standard Webhooks decode every secret from Base64. Receivers written for release 0.2 expect one signature,
// with the text itself unless it is "whsec_" and padded Base64. Only a secret that merely lacks the padding gets both.

import Crypto
import FoundationEssentials

/// A secret as its caller has written it.
struct WebhookSecret: Sendable {
    private static let prefix: String = "whsec_"

    /// The text itself, unless it has the standard form.
    private let literal: Data?
    /// Nil unless it is the prefix and Base64.
    private let decoded: Data?

    init(_ text: String) {
        let encoded: String? = text.hasPrefix(Self.prefix) ? String(text.dropFirst(Self.prefix.count)) : nil
        let complete: Data? = encoded.flatMap { Data(base64Encoded: $0) }
        decoded =
            complete ?? encoded.flatMap { Data(base64Encoded: $0 + String(repeating: "=", count: -$0.utf8.count & 3)) }
        literal = complete == nil ? Data(text.utf8) : nil
    }

    /// For the caller who registers it; none for the standard form.
    var warnings: [String] {
        guard literal != nil else { return [] }
        let effect: String =
            decoded == nil
            ? "the webhook secret is used as it stands, so a Standard Webhooks library needs it as raw bytes"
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
