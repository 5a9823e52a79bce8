// What S3 says: pages of a listing, errors.

package import ClusterModel
import SystemSupport

/// An object as a listing names it.
package struct ListedObject: Hashable, Sendable {
    package let key: [UInt8]
    package let fingerprint: SourceFingerprint
    package let storageClass: StorageClass

    package init(key: [UInt8], fingerprint: SourceFingerprint, storageClass: StorageClass = .standard) {
        self.storageClass = storageClass
        self.key = key
        self.fingerprint = fingerprint
    }
}

/// One answer to ListObjectsV2.
package struct ListedPage: Hashable, Sendable {
    package var objects: [ListedObject] = []
    /// Where the listing goes on; nil at its end.
    package var continuationToken: String?

    package init() {}

    /// Largest answer that is read: a thousand keys of the longest kind, each byte percent-encoded.
    package static let byteLimit = 8 << 20

    /// Reads an answer. Throws unless it is a whole listing that says whether more follows.
    package init(xml: [UInt8]) throws(XMLReader.Malformed) {
        var fields: [String: [UInt8]] = [:]
        var isTruncated: Bool?
        var isEncoded = false
        var found: [[String: [UInt8]]] = []
        try XMLReader.elements(in: xml) { path, text throws(XMLReader.Malformed) in
            let name: String = path[path.count - 1]
            switch path {
            case ["ListBucketResult", "IsTruncated"]:
                isTruncated = Bool(String(decoding: text, as: UTF8.self).lowercased())
            case ["ListBucketResult", "NextContinuationToken"]:
                continuationToken = String(decoding: text, as: UTF8.self)
            case ["ListBucketResult", "EncodingType"]: isEncoded = text == Array("url".utf8)
            case ["ListBucketResult", "Contents", name]: fields[name] = text
            case ["ListBucketResult", "Contents"]:
                found.append(fields)
                fields = [:]
            case [name] where name != "ListBucketResult": throw XMLReader.Malformed(text: "<\(name)>, no listing")
            default: break
            }
        }
        guard let isTruncated else { throw XMLReader.Malformed(text: "it does not say whether it is truncated") }
        if !isTruncated { continuationToken = nil }
        if isTruncated, continuationToken?.isEmpty != false {
            throw XMLReader.Malformed(text: "truncated without a continuation token")
        }
        // The encoding may be said after the keys.
        objects = try found.map { fields throws(XMLReader.Malformed) in
            guard let key = fields["Key"], let size = fields["Size"],
                let byteCount = Int64(String(decoding: size, as: UTF8.self)), byteCount >= 0
            else { throw XMLReader.Malformed(text: "an object without a key or size") }
            let modified = fields["LastModified"].flatMap { ServerTime.iso8601(String(decoding: $0, as: UTF8.self)) }
            return ListedObject(
                key: isEncoded ? PercentEncoding.decode(form: key) : key,
                fingerprint: SourceFingerprint(
                    byteCount: byteCount, modifiedNanoseconds: modified ?? 0, tag: fields["ETag"]),
                storageClass: StorageClass(listed: String(decoding: fields["StorageClass"] ?? [], as: UTF8.self)))
        }
        objects.removeAll { $0.key.isEmpty }
    }
}

/// The body of an answer that is an error.
package struct S3ErrorBody: Hashable, Sendable {
    /// "NoSuchKey", "SlowDown", …; empty where nothing was said.
    package var code = ""
    package var message = ""
    /// Where the bucket is, where the store says so.
    package var region: String?

    package static let byteLimit = 64 << 10
    /// Amazon names the missing permission only after the caller's ARN.
    private static let messageByteLimit: Int = 400

    /// Whether it is the credentials that are not accepted; codes of S3 and of queues.
    var refusesCredentials: Bool {
        switch code {
        case "ExpiredToken", "TokenRefreshRequired", "InvalidToken", "InvalidAccessKeyId", "SignatureDoesNotMatch",
            "AuthFailure", "InvalidClientTokenId", "InvalidSecurity", "UnrecognizedClientException":
            true
        default: false
        }
    }

    /// What can be read of it; an answer of something else gives an empty one.
    package init(xml: [UInt8]) {
        try? XMLReader.elements(in: xml) { path, text in
            // Queues put it into an envelope of its own.
            switch path.suffix(2) {
            case ["Error", "Code"], ["BatchResultErrorEntry", "Code"]: code = StoreText.plain(text)
            case ["Error", "Message"], ["BatchResultErrorEntry", "Message"]:
                message = StoreText.plain(text, limit: Self.messageByteLimit)
            case ["Error", "Region"]: region = StoreText.plain(text)
            default: break
            }
        }
    }
}

extension XMLReader {
    /// Calls `body` at the end of each element, with the names that lead to it and the text before its end tag.
    static func elements(in xml: [UInt8], _ body: ([String], [UInt8]) throws(Malformed) -> Void) throws(Malformed) {
        var reader = XMLReader(xml)
        var path: [String] = []
        var text: [UInt8] = []
        while let event = try reader.next() {
            switch event {
            case .start(let name):
                path.append(name)
                text = []
            case .text(let piece): text += piece
            case .end:
                try body(path, text)
                path.removeLast()
                text = []
            }
        }
    }

    /// The texts of all elements of a name, in order; those before what is no XML.
    static func texts(_ name: String, in xml: [UInt8]) -> [String] {
        var texts: [String] = []
        try? elements(in: xml) { if $0.last == name { texts.append(String(decoding: $1, as: UTF8.self)) } }
        return texts
    }
}

/// Texts from servers, for people.
enum StoreText {
    /// At most `limit` bytes, without control characters.
    static func plain(_ bytes: some Sequence<UInt8>, limit: Int = 200) -> String {
        let text = String(decoding: Array(bytes.prefix(limit)), as: UTF8.self)
        return String(text.map { $0.unicodeScalars.contains { $0.value < 0x20 || $0.value == 0x7F } ? " " : $0 })
    }
}
