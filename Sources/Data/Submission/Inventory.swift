// S3 Inventory: a `manifest.json` that names gzipped CSV files, whose rows are objects.
//
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/storage-inventory.html

package import ClusterModel
internal import FoundationEssentials

/// An inventory as its manifest describes it.
package struct Inventory: Hashable, Sendable {
    /// Largest `manifest.json`: some hundred thousand data files.
    package static let manifestByteLimit = 64 << 20

    /// "s3://destination-bucket/key" of each data file, in their order.
    package let files: [SourceReference]
    private let sourceBucket: String
    /// Names of the columns, in lower case.
    private let columns: [String]

    private struct Document: Decodable {
        struct File: Decodable { var key: String }
        var sourceBucket: String
        var destinationBucket: String
        var fileFormat: String
        var fileSchema: String
        var files: [File]
    }

    /// Whether a JSON document begins like an inventory's manifest.
    static func isManifest(_ firstBytes: some Collection<UInt8>) -> Bool {
        let text = String(decoding: firstBytes.prefix(4_096), as: UTF8.self)
        return ["\"sourceBucket\"", "\"destinationBucket\"", "\"fileSchema\""].contains { text.contains($0) }
    }

    package init(manifest: [UInt8], name: String) throws(SubmissionError) {
        guard let document = try? JSONDecoder().decode(Document.self, from: Data(manifest)) else {
            throw SubmissionError(
                "the S3 Inventory \(name) lacks one of sourceBucket, destinationBucket, fileFormat, fileSchema, files")
        }
        guard document.fileFormat.uppercased() == "CSV" else {
            throw SubmissionError(
                "the S3 Inventory \(name) is in the format \(document.fileFormat)",
                hint:
                    "create an inventory in CSV format, or list the bucket: node submit s3://\(document.sourceBucket)/"
            )
        }
        columns = document.fileSchema.split(separator: ",").map {
            String($0.filter { $0 != " " }).lowercased()
        }
        guard columns.contains("key") else { throw SubmissionError("the S3 Inventory \(name) has no column Key") }
        sourceBucket = document.sourceBucket
        // "arn:PARTITION:s3:::BUCKET"; no bucket's name has a colon.
        let bucket = String(document.destinationBucket.split(separator: ":").last ?? "")
        files = document.files.map { SourceReference(path: "s3://\(bucket)/\($0.key)") }
    }

    /// A row as an entry; nil for what is no object to read (an old version, a marker of a deletion or of a folder).
    /// - Parameter location: "data/x.csv.gz line 7", for reasons.
    func item(_ row: CSVReader.Row, location: String, rules: LanguageRules, filter: SourceFilter) -> FeedItem? {
        func fail(_ reason: String) -> FeedItem {
            .failed(source: SourceReference(path: location), Failure(.sourceUnreadable, reason))
        }
        guard case .fields(let fields) = row else { return fail("not CSV") }
        func field(_ name: String) -> String? {
            guard let index = columns.firstIndex(of: name), fields.indices.contains(index) else { return nil }
            let text = String(decoding: fields[index], as: UTF8.self)
            return text.isEmpty ? nil : text
        }
        guard let index = columns.firstIndex(of: "key"), fields.indices.contains(index), !fields[index].isEmpty else {
            return fail("no key")
        }
        if field("islatest") == "false" || field("isdeletemarker") == "true" { return nil }
        // Keys in inventories are encoded as in forms.
        let key = PercentEncoding.decode(form: fields[index])
        if key.last == UInt8(ascii: "/") { return nil }
        let source = SourceReference(bytes: Array("s3://\(field("bucket") ?? sourceBucket)/".utf8) + key)
        guard source.bytes.count <= Limits.sourceByteCount, !source.bytes.contains(0) else {
            return .failed(source: source, Failure(.objectMissing, "not the name of an object"))
        }
        var fingerprint: SourceFingerprint?
        if let byteCount = field("size").flatMap({ Int64($0) }), byteCount >= 0 {
            // Listings have the quotes that belong to an ETag, inventories leave them out.
            let tag = field("etag").map { $0.hasPrefix("\"") ? $0 : "\"\($0)\"" }
            fingerprint = SourceFingerprint(
                byteCount: byteCount, modifiedNanoseconds: 0, tag: tag.map { Array($0.utf8) })
        }
        // An archived object is still an entry: it keeps its class when it is restored.
        return SourceFeed.item(
            source, fingerprint, field("storageclass").map { StorageClass(listed: $0) }, isNamed: filter.names(source),
            rules: rules)
    }
}
