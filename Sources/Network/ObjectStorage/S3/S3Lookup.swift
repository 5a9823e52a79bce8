// What a submission asks a bucket besides its listing: what a prefix stands for, which versions named objects have, and
// how they begin.

import AsyncHTTPClient
package import ClusterModel
internal import NIOHTTP1
import SystemSupport

extension S3Client {
    /// A page of a listing costs as much as this many requests for single objects.
    private static let pageCost: Int = 12
    /// Requests for single objects at the same time.
    private static let lookupConcurrency: Int = 32
    private static let slash: UInt8 = UInt8(ascii: "/")

    /// The keys that a prefix stands for: `scans/` for `scans` if there is such a folder, and otherwise all that begin so.
    package func scope(of prefix: S3Location) async throws(StoreError) -> S3Location {
        guard let last = prefix.key.last, last != Self.slash else { return prefix }
        let folder: S3Location = prefix.with(key: prefix.key + [Self.slash])
        return try await page(folder, limit: 1).objects.isEmpty ? prefix : folder
    }

    /// The versions of objects of one bucket, by key. Those that are missing or forbidden are left out.
    ///
    /// Neighbouring keys share a page of a listing. Scattered ones, or all if the bucket may not be listed, cost a request each.
    package func versions(of objects: [S3Location]) async throws -> [[UInt8]: SourceFingerprint] {
        var rest: ArraySlice<S3Location> = objects.sorted { $0.key.lexicographicallyPrecedes($1.key) }[...]
        var versions: [[UInt8]: SourceFingerprint] = [:]
        var (singleCount, refusal): (Int, StoreError?) = (Self.lookupConcurrency, nil)
        while let first = rest.first, let last = rest.last {
            do throws(StoreError) {
                let page: ListedPage = try await page(from: first, to: last)
                let end: [UInt8]? = page.continuationToken == nil ? nil : page.objects.last?.key
                let covered = rest.prefix { end?.lexicographicallyPrecedes($0.key) != true }
                let listed = Dictionary(page.objects.map { ($0.key, $0.fingerprint) }) { $1 }
                for object in covered { versions[object.key] = listed[object.key] }
                rest = rest.dropFirst(covered.count)
                if covered.count >= Self.pageCost { continue }
            } catch {
                guard error.reply?.status == 403 else { throw error }
                (singleCount, refusal) = (rest.count, error)
            }
            let singles = Array(rest.prefix(singleCount))
            let found: [SourceFingerprint?] = try await singles.concurrentMap(limit: Self.lookupConcurrency) { object in
                do throws(StoreError) { return try await self.beginning(of: object, count: 1).version } catch {
                    if error.concernsObject { return nil }
                    throw error
                }
            }
            for (object, version) in zip(singles, found) { versions[object.key] = version }
            (rest, singleCount) = (rest.dropFirst(singles.count), 4 * singleCount)
        }
        if let refusal, versions.isEmpty { throw refusal }
        return versions
    }

    /// A page that begins shortly before `first`, of the keys that begin as both do.
    private func page(from first: S3Location, to last: S3Location) async throws(StoreError) -> ListedPage {
        // Keys are sent as text, so they are cut between characters.
        let (low, high) = (String(decoding: first.key, as: UTF8.self), String(decoding: last.key, as: UTF8.self))
        let common: String = zip(low, high).prefix { $0.utf8.elementsEqual($1.utf8) }.map { String($0.0) }.joined()
        let before: [UInt8] = Array(low.dropLast().utf8)
        return try await page(
            first.with(key: Array(common.utf8)), startAfter: before.count > common.utf8.count ? before : nil)
    }

    /// Enough of the first bytes of each object or URL to tell its format: none of one that is missing or archived, and nil
    /// for one that its server refuses. Throws during an outage.
    package func beginnings(of sources: [SourceReference]) async throws(StoreError) -> [[UInt8]?] {
        do {
            return try await sources.concurrentMap(limit: Self.lookupConcurrency) { source in
                do throws(StoreError) { return try await self.beginning(of: source) } catch {
                    guard error.concernsObject else { throw error }
                    return error.kind == .missing || error.reply?.code == "InvalidObjectState" ? [] : nil
                }
            }
        } catch {
            throw error as? StoreError ?? StoreError(.cancelled, "cancelled")
        }
    }

    private func beginning(of source: SourceReference) async throws(StoreError) -> [UInt8] {
        let count: Int = ImageFormat.sniffByteCount
        if let object = S3Location(source) { return try await beginning(of: object, count: count).bytes }
        let file: ObjectTransfer = try client.file(source, expected: nil)
        _ = try await file.open()
        var bytes: [UInt8] = []
        while bytes.count < count, let piece = try await file.next() { bytes += piece.prefix(count - bytes.count) }
        return bytes
    }

    /// The version of an object and its first bytes, with one request.
    package func beginning(of object: S3Location, count: Int) async throws(StoreError) -> (
        version: SourceFingerprint?, bytes: [UInt8]
    ) {
        var run = RetryRun(S3Request(self, object, byteLimit: count), client.options.retry)
        let opened = try await client.open(&run)
        let headers = opened.response.headers
        // Asking for one more reads to the end of the answer, which keeps the connection.
        let bytes: [UInt8] = await StoreClient.beginning(of: opened.response.body, limit: count + 1)
        guard Int64(bytes.count) >= min(Int64(count), opened.contentLength ?? 0) else {
            throw StoreError(.unavailable, "\(run.origin.name): the transfer ended after \(bytes.count) bytes")
        }
        run.succeed(at: opened.endpoint)
        let size: Int64? =
            ObjectTransfer.contentRange(headers.first(name: "Content-Range"))?.total ?? opened.contentLength
        let time: Int64 = headers.first(name: "Last-Modified").flatMap { ServerTime.http($0) } ?? 0
        let tag: [UInt8]? = headers.first(name: "ETag").map { Array($0.utf8) }
        return (size.map { SourceFingerprint(byteCount: $0, modifiedNanoseconds: time, tag: tag) }, bytes)
    }
}
