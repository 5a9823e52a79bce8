// Writing to S3: objects in one request, and in parts.

internal import ClusterModel
internal import Crypto
internal import NIOHTTP1
import SystemSupport

extension S3Client {
    /// Bodies up to this are sent to a bucket of which nothing is known yet.
    private static let blindByteCount = 64 << 10

    /// Writes an object in one request, over what is there. Returns its ETag.
    @discardableResult
    package func put(_ location: S3Location, _ bytes: [UInt8]) async throws(StoreError) -> String? {
        if bytes.count > Self.blindByteCount, !isKnown(location.bucket) {
            // A store in the wrong region closes the connection while a large body is still on its way, and what it says is lost
            // with it. A small question is answered.
            let bucket = location.with(key: [])
            do {
                _ = try await change("GET", bucket, [("location", "")], [])
                await settle(location.bucket)
            } catch  where error.kind == .cancelled {
                throw error
            } catch {
                // Who may write need not be allowed to ask: the region is known all the same.
                if error.reply?.isRetried == false { await settle(location.bucket) }
            }
        }
        return try await change("PUT", location, [], bytes).headers.first(name: "ETag")
    }

    /// Deletes an object. One that does not exist is no error.
    package func delete(_ location: S3Location) async throws(StoreError) { try await delete(location, query: []) }

    private func delete(_ location: S3Location, query: [(String, String)]) async throws(StoreError) {
        do {
            _ = try await change("DELETE", location, query, [])
        } catch  where error.kind == .missing {
            return
        }
    }

    /// Begins an upload in parts. Returns its id.
    package func beginUpload(_ location: S3Location) async throws(StoreError) -> String {
        let answer = try await change("POST", location, [("uploads", "")], [])
        guard let id = XMLReader.texts("UploadId", in: answer.body).first, !id.isEmpty else {
            throw StoreError(.unavailable, "\(location.source.text): the object store returned no upload ID")
        }
        return id
    }

    /// Sends a part, counted from 1. Returns its ETag.
    package func uploadPart(
        _ location: S3Location, upload: String, number: Int, _ bytes: [UInt8]
    ) async throws(StoreError) -> String {
        let answer = try await change(
            "PUT", location, [("partNumber", "\(number)"), ("uploadId", upload)], bytes)
        guard let tag = answer.headers.first(name: "ETag") else {
            throw StoreError(
                .unavailable, "\(location.source.text): the object store returned no ETag for part \(number)")
        }
        return tag
    }

    /// Makes the object of its parts: it appears under its key. Returns its ETag.
    @discardableResult
    package func completeUpload(
        _ location: S3Location, upload: String, tags: [String]
    ) async throws(StoreError) -> String {
        var text = "<CompleteMultipartUpload xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
        for (index, tag) in tags.enumerated() {
            let escaped = tag.replacing("&", with: "&amp;").replacing("<", with: "&lt;")
            text += "<Part><PartNumber>\(index + 1)</PartNumber><ETag>\(escaped)</ETag></Part>"
        }
        text += "</CompleteMultipartUpload>"
        do throws(StoreError) {
            let answer = try await change("POST", location, [("uploadId", upload)], Array(text.utf8))
            if let tag = XMLReader.texts("ETag", in: answer.body).first { return tag }
            throw StoreError(.unavailable, "\(location.source.text): the object store did not confirm the upload")
        } catch  where error.reply?.status == 404 {
            // The upload is known no more when an answer was lost that said that the object is made.
            let made = try await page(location, limit: 1).objects.first { $0.key == location.key }
            guard let wanted = Self.tag(ofParts: tags), let tag = made?.fingerprint.tag,
                ObjectTransfer.bare(String(decoding: tag, as: UTF8.self)) == wanted
            else { throw error }
            return wanted
        }
    }

    /// The ETag, without quotes, of an object that was made of parts: the MD5 of theirs, and their number. Nil where their ETags are
    /// not 16 bytes in hexadecimal.
    static func tag(ofParts tags: [String]) -> String? {
        var sums: [UInt8] = []
        for tag in tags {
            guard let sum = HexText.bytes(ObjectTransfer.bare(tag)), sum.count == 16 else { return nil }
            sums += sum
        }
        return HexText.text(Insecure.MD5.hash(data: sums)) + "-\(tags.count)"
    }

    /// Forgets an upload and its parts. One that is not known any more is no error.
    package func abortUpload(_ location: S3Location, upload: String) async throws(StoreError) {
        try await delete(location, query: [("uploadId", upload)])
    }

    /// Ids of the uploads to this very key that were begun and neither completed nor aborted; the first thousand.
    package func openUploads(_ location: S3Location) async throws(StoreError) -> [String] {
        let bucket = location.with(key: [])
        let answer = try await change(
            "GET", bucket,
            [("uploads", ""), ("encoding-type", "url"), ("prefix", String(decoding: location.key, as: UTF8.self))], [])
        guard !XMLReader.texts("ListMultipartUploadsResult", in: answer.body).isEmpty else {
            throw StoreError(.unavailable, "\(location.source.text): the answer is not a listing of uploads")
        }
        let keys = XMLReader.texts("Key", in: answer.body).map { PercentEncoding.decode(form: $0.utf8) }
        let ids = XMLReader.texts("UploadId", in: answer.body)
        return zip(keys, ids).filter { $0.0 == location.key }.map(\.1)
    }

    private func change(
        _ method: String, _ location: S3Location, _ query: [(String, String)], _ bytes: [UInt8]
    ) async throws(StoreError) -> (headers: HTTPHeaders, body: [UInt8]) {
        try await client.exchange(
            S3Request(self, location, query: query, method: method, body: bytes), limit: ListedPage.byteLimit)
    }
}

/// An object that grows: parts are sent as they are full, and the object is there when it is finished. What is smaller than
/// a part is one request.
///
/// For one task at a time.
package final class StreamingUpload {
    private let s3: S3Client
    private let location: S3Location
    private var upload: String?
    private var tags: [String] = []

    /// Parts that an upload can have: 156 GiB fit.
    private static let partCount = 10_000

    package init(_ s3: S3Client, _ location: S3Location) {
        self.s3 = s3
        self.location = location
    }

    /// Bytes of each part but the last: some stores want them all of one size.
    package let partByteCount = 16 << 20

    /// Sends the next part: `partByteCount` bytes.
    package func append(_ bytes: [UInt8]) async throws(StoreError) {
        guard tags.count < Self.partCount else {
            throw StoreError(.tooLarge, "\(location.source.text): an object has at most \(Self.partCount) parts")
        }
        let id: String = if let upload { upload } else { try await s3.beginUpload(location) }
        upload = id
        tags.append(try await s3.uploadPart(location, upload: id, number: tags.count + 1, bytes))
    }

    /// Sends the rest, which may be nothing, and makes the object appear. Returns its ETag.
    @discardableResult
    package func finish(_ rest: [UInt8]) async throws(StoreError) -> String? {
        guard let upload else { return try await s3.put(location, rest) }
        if !rest.isEmpty { try await append(rest) }
        let tag: String = try await s3.completeUpload(location, upload: upload, tags: tags)
        self.upload = nil
        return tag
    }

    /// Removes the parts that were sent.
    package func abandon() async throws(StoreError) {
        guard let upload else { return }
        self.upload = nil
        try await s3.abortUpload(location, upload: upload)
    }
}
