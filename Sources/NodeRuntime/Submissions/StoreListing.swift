// Object stores and web servers as a `SourceFeed` reads them, in a command or in a repair.

package import ClusterModel
import Foundation
package import ObjectStorage
package import Submission

/// Lists and reads with the stores of a configuration, blocking the thread that asks.
package struct StoreListing: RemoteListing {
    /// Prefixes that are listed at the same time.
    private static let width = 4

    private let stores: RemoteStores

    package init(stores: RemoteStores) { self.stores = stores }

    package func list(
        _ prefixes: [SourceReference], _ body: (RemoteObject, Int) -> Bool
    ) throws(SubmissionError) {
        var locations: [S3Location] = []
        for prefix in prefixes {
            guard let location = S3Location(prefix) else {
                throw SubmissionError(
                    "\(prefix.text) is not an s3://bucket/prefix",
                    hint: "a bucket name has 3 to 255 letters, digits, '.', '-', '_'")
            }
            locations.append(location)
        }
        let pages = PageQueue(limit: Self.width)
        pages.produce(locations, with: stores.s3, width: Self.width)
        defer { pages.stop() }
        while let (index, result) = pages.next() {
            switch result {
            case .failure(let error):
                throw SubmissionError("\(error.text)", hint: "node doctor tests the connection to S3")
            case .success(let page):
                for object in page.objects {
                    let location = S3Location(bucket: locations[index].bucket, key: object.key)
                    guard body(RemoteObject(source: location.source, fingerprint: object.fingerprint), index) else {
                        return
                    }
                }
            }
        }
    }

    package func bytes(of source: SourceReference) throws(SubmissionError) -> ByteSource {
        let transfer: ObjectTransfer
        do throws(StoreError) {
            transfer = try stores.transfer(source, expected: nil)
        } catch {
            throw SubmissionError(error.text)
        }
        func waited<Value: Sendable>(
            _ call: @escaping @Sendable () async -> Result<Value, StoreError>
        ) throws(SubmissionError) -> Value {
            switch BlockingCall.wait(call) {
            case .success(let value): return value
            case .failure(let error): throw SubmissionError(error.text)
            }
        }
        _ = try waited { await Result.catching { () async throws(StoreError) in try await transfer.open() } }
        return ByteSource { () throws(SubmissionError) in
            try waited { await Result.catching { () async throws(StoreError) in try await transfer.next() } } ?? []
        }
    }
}

extension Result {
    fileprivate static func catching(_ body: () async throws(Failure) -> Success) async -> Result<Success, Failure> {
        do throws(Failure) { return .success(try await body()) } catch { return .failure(error) }
    }
}

/// Pages of several listings, a few at a time. `@unchecked Sendable`: everything mutable is touched only between `lock` and
/// `unlock` of `condition`.
private final class PageQueue: @unchecked Sendable {
    private let condition = NSCondition()
    private let limit: Int
    private var pages: [(index: Int, result: Result<ListedPage, StoreError>)] = []
    private var producerCount = 0
    private var nextLocation = 0
    private var isStopped = false

    init(limit: Int) { self.limit = limit }

    /// Starts threads that list.
    func produce(_ locations: [S3Location], with s3: S3Client, width: Int) {
        producerCount = min(width, locations.count)
        for _ in 0..<producerCount {
            Thread.detachNewThread { [self] in
                while let index = take(of: locations.count) {
                    let listing = PageIterator(S3Listing(s3, locations[index]).makeAsyncIterator())
                    while true {
                        let result = BlockingCall.wait { await listing.next() }
                        switch result {
                        case .success(nil): break
                        case .success(let page?):
                            if put(index, .success(page)) { continue }
                        case .failure(let error): _ = put(index, .failure(error))
                        }
                        break
                    }
                }
                condition.lock()
                producerCount -= 1
                condition.broadcast()
                condition.unlock()
            }
        }
    }

    private func take(of count: Int) -> Int? {
        condition.lock()
        defer { condition.unlock() }
        guard !isStopped, nextLocation < count else { return nil }
        defer { nextLocation += 1 }
        return nextLocation
    }

    /// Waits for room. False when nobody wants more.
    private func put(_ index: Int, _ result: Result<ListedPage, StoreError>) -> Bool {
        condition.lock()
        defer { condition.unlock() }
        while !isStopped, pages.count >= limit { condition.wait() }
        if isStopped { return false }
        pages.append((index, result))
        condition.broadcast()
        return true
    }

    func next() -> (index: Int, result: Result<ListedPage, StoreError>)? {
        condition.lock()
        defer { condition.unlock() }
        while true {
            if !pages.isEmpty {
                condition.broadcast()
                return pages.removeFirst()
            }
            if producerCount == 0 || isStopped { return nil }
            condition.wait()
        }
    }

    func stop() {
        condition.lock()
        isStopped = true
        condition.broadcast()
        condition.unlock()
    }
}

/// `@unchecked Sendable`: one call at a time.
private final class PageIterator: @unchecked Sendable {
    private var iterator: S3Listing.AsyncIterator

    init(_ iterator: S3Listing.AsyncIterator) { self.iterator = iterator }

    func next() async -> Result<ListedPage?, StoreError> {
        do throws(StoreError) { return .success(try await iterator.next()) } catch { return .failure(error) }
    }
}
