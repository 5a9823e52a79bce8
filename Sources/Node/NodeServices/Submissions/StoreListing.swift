// Object stores and web servers as a `SourceFeed` reads them, in a command or in a repair.

import ClusterModel
import ObjectStorage
import Submission
import SystemSupport

/// Lists and reads with the stores of a configuration, blocking the thread that asks.
package struct StoreListing: RemoteListing {
    /// Prefixes that are listed at the same time.
    private static let width = 4
    /// Pages of one prefix that wait to be taken.
    private static let aheadPageCount: Int = 2

    private let stores: RemoteStores

    package init(stores: RemoteStores) { self.stores = stores }

    package func list(_ prefixes: [SourceReference], _ body: (RemoteObject, Int) -> Bool) throws(SubmissionError) {
        var locations: [S3Location] = []
        for prefix in prefixes {
            guard let location = S3Location(prefix) else {
                throw SubmissionError(
                    "\(prefix.text) is not an s3://bucket/prefix",
                    hint: "a bucket name has 3 to 255 letters, digits, '.', '-', '_'")
            }
            locations.append(location)
        }
        // The listings run side by side, and are asked for a page in turn.
        var waiting = locations.indices[...]
        var running: [(index: Int, pages: BoundedChannel<ListedPage>)] = []
        defer { for listing in running { listing.pages.close() } }
        while true {
            while running.count < Self.width, let index = waiting.popFirst() {
                running.append((index, self.pages(of: locations[index])))
            }
            guard let (index, pages) = running.first else { return }
            let page: ListedPage? = try Self.next(of: pages)
            running.removeFirst()
            guard let page else { continue }
            running.append((index, pages))
            for object in page.objects {
                let source = locations[index].with(key: object.key).source
                let found = RemoteObject(
                    source: source, fingerprint: object.fingerprint, storageClass: object.storageClass)
                guard body(found, index) else { return }
            }
        }
    }

    /// Starts a listing, which ends when its conduit is closed.
    private func pages(of location: S3Location) -> BoundedChannel<ListedPage> {
        let pages = BoundedChannel<ListedPage>(limit: Self.aheadPageCount)
        Task {
            do {
                let prefix = StorePrefix(s3: stores.s3, prefix: location)
                var token: String?
                repeat {
                    let page: ListedPage = try await prefix.page(token: token, startAfter: nil)
                    try await pages.send(page)
                    token = page.continuationToken
                } while token != nil
                pages.finish(.success(()))
            } catch {
                pages.finish(.failure(error))
            }
        }
        return pages
    }

    private static func next(of pages: BoundedChannel<ListedPage>) throws(SubmissionError) -> ListedPage? {
        do {
            return try BlockingCall.wait { await Result<ListedPage?, any Error>.catching { try await pages.next() } }
                .get()
        } catch {
            throw SubmissionError(
                (error as? StoreError)?.text ?? "\(error)", hint: "node doctor tests the connection to S3")
        }
    }

    package func bytes(of source: SourceReference) throws(SubmissionError) -> ByteSource {
        let transfer: ObjectTransfer = try Self.waited { () throws(StoreError) in
            try stores.transfer(source, expected: nil)
        }
        _ = try Self.waited { () throws(StoreError) in try await transfer.open() }
        return ByteSource { () throws(SubmissionError) in
            try Self.waited { () throws(StoreError) in try await transfer.next() } ?? []
        }
    }

    package func beginnings(of sources: [SourceReference]) throws(SubmissionError) -> [[UInt8]?] {
        try Self.waited { () throws(StoreError) in try await stores.s3.beginnings(of: sources) }
    }

    private static func waited<Value: Sendable>(
        _ call: @escaping @Sendable () async throws(StoreError) -> Value
    ) throws(SubmissionError) -> Value {
        try BlockingCall.wait { await Result<Value, StoreError>.catching(call) }
            .mapError { SubmissionError($0.text) }.get()
    }
}

extension Result {
    fileprivate static func catching(_ body: () async throws(Failure) -> Success) async -> Result<Success, Failure> {
        do throws(Failure) { return .success(try await body()) } catch { return .failure(error) }
    }
}
