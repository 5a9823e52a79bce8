// What a store says of new objects: the messages that S3 puts into a queue, by itself, through SNS, or through EventBridge.
//
// Messages come late, twice and in any order: one may tell of an upload that another one has replaced since. So only the key
// is taken from it, and the store is asked what is there.

import ClusterModel
import FoundationEssentials
import ObjectStorage

enum StoreEvents {
    /// The most records of one message that are read.
    static let recordCount = 1_000

    /// Where a message says that an object came or was overwritten; nowhere for one that tells of something else (a test, a
    /// deletion). Nil when it is no message of a store.
    static func read(_ body: [UInt8]) -> [S3Location]? {
        guard let document = try? JSONDecoder().decode(LooseJSON.self, from: Data(body)) else { return nil }
        // SNS puts the message of the store into its own.
        if document["Type"]?.text == "Notification", let inner = document["Message"]?.text {
            return (try? JSONDecoder().decode(LooseJSON.self, from: Data(inner.utf8))).flatMap { read($0) }
        }
        return read(document)
    }

    private static func read(_ document: LooseJSON) -> [S3Location]? {
        if document["Event"]?.text == "s3:TestEvent" { return [] }
        if let detail = document["detail"], detail.members != nil {
            guard document["detail-type"]?.text == "Object Created" else { return [] }
            // EventBridge gives the key as it is.
            return location(detail, keyIsEncoded: false).map { [$0] }
        }
        guard let records = document["Records"]?.elements, records.allSatisfy({ $0.members != nil }) else { return nil }
        return records.prefix(recordCount).compactMap { record in
            guard let name = record["eventName"]?.text,
                name.hasPrefix("ObjectCreated:") || name.hasPrefix("s3:ObjectCreated:"),
                let s3 = record["s3"]
            else { return nil }
            return location(s3, keyIsEncoded: true)
        }
    }

    private static func location(_ parts: LooseJSON, keyIsEncoded: Bool) -> S3Location? {
        guard let bucket = parts["bucket"]?["name"]?.text, let key = parts["object"]?["key"]?.text, !key.isEmpty else {
            return nil
        }
        let bytes = keyIsEncoded ? PercentEncoding.decode(form: key.utf8) : Array(key.utf8)
        let source = SourceReference(bytes: Array("s3://\(bucket)/".utf8) + bytes)
        return source.bytes.count <= Limits.sourceByteCount ? S3Location(source) : nil
    }
}

/// The strings, objects and arrays of a document of any shape.
private struct LooseJSON: Decodable {
    let text: String?
    let members: [String: LooseJSON]?
    let elements: [LooseJSON]?

    init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        text = try? value.decode(String.self)
        members = try? value.decode([String: LooseJSON].self)
        elements = try? value.decode([LooseJSON].self)
    }

    subscript(key: String) -> LooseJSON? { members?[key] }
}
