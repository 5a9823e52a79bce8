// Whose fault a denial is.

import ClusterModel
import ObjectStorage
import TestHarness
import Testing

@Suite(.waits) struct BucketAccessTests {
    /// The code of the failure of a denied object, in a bucket that grants only requests for some paths.
    private func code(granting paths: Set<String>, read: [String], wasListed: Bool = true) async throws -> Failure.Code
    {
        let server = try ScriptedServer { request, _ in
            guard paths.contains(request.path) else { return .init(403, body: Store.error("AccessDenied")) }
            guard request.query.isEmpty else {
                return .init(body: Array("<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>".utf8))
            }
            return Store.part(request, of: pattern(9))
        }
        let (stores, source) = (Store.stores(server), "s3://bucket/denied")
        for key in read { stores.access.noteRead(SourceReference(path: "s3://" + key), byteCount: 9) }
        let error = try #require(await #expect(throws: StoreError.self) { try await Store.read(stores, source) })
        return await stores.access.failure(of: SourceReference(path: source), after: error, wasListed: wasListed).code
    }

    @Test func `an object fails if its bucket grants what was read before`() async throws {
        for path in ["/bucket/a", "/bucket/b"] {
            #expect(try await code(granting: [path], read: ["bucket/a", "bucket/b"]) == .sourceUnreadable)
        }
    }

    @Test func `a job waits if its bucket denies that too, even if it can be listed`() async throws {
        let read = ["bucket/a", "bucket/b", "other/c"]
        #expect(
            try await code(granting: ["/bucket", "/bucket/", "/other/c"], read: read, wasListed: false)
                == .sourceUnreachable)
    }

    @Test func `before anything was read, a listing decides, if one has worked`() async throws {
        #expect(try await code(granting: ["/bucket", "/bucket/"], read: []) == .sourceUnreadable)
        #expect(try await code(granting: [], read: []) == .sourceUnreachable)
        #expect(try await code(granting: [], read: [], wasListed: false) == .sourceUnreadable)
    }
}
