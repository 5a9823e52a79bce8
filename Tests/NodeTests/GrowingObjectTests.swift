// An object of an export, sent while it is made.

import Foundation
import ObjectStorage
import TestHarness
import Testing

@testable import node

@Suite(.waits) struct GrowingObjectTests {
    @Test(.systemTier)
    func `an object that grows is sent in parts, and leaves none when it is given up`() async throws {
        let moto = try MotoServer(checksSignatures: true)
        try moto.aws("s3", "mb", "s3://out")
        let credentials = Credentials(
            accessKeyID: moto.environment["AWS_ACCESS_KEY_ID"] ?? "",
            secretAccessKey: moto.environment["AWS_SECRET_ACCESS_KEY"] ?? "")
        let client = StoreClient()
        let s3 = S3Client(
            client, addressing: S3Addressing(endpoint: StoreURL(moto.address)),
            credentials: StaticCredentials(credentials))
        let object = StreamingUpload(s3, S3Location(bucket: "out", key: Array("grown".utf8)))
        let part = (0..<object.partByteCount).map { UInt8(truncatingIfNeeded: $0 &* 31 &+ $0 >> 9) }
        for _ in 0..<2 { try await object.append(part) }
        try await object.finish([1, 2, 3])
        let target = moto.directory + "/grown"
        try moto.aws("s3", "cp", "--quiet", "s3://out/grown", target)
        #expect(FileManager.default.contents(atPath: target) == Data(part + part + [1, 2, 3]))
        #expect(moto.requests.count { $0.contains("partNumber=") } == 3)

        let location = S3Location(bucket: "out", key: Array("left".utf8))
        let left = StreamingUpload(s3, location)
        try await left.append(part)
        #expect(try await s3.openUploads(location).count == 1)
        #expect(try await s3.openUploads(S3Location(bucket: "out", key: Array("lef".utf8))).isEmpty)
        try await left.abandon()
        #expect(try await s3.openUploads(location).isEmpty)
        #expect(!(try moto.aws("s3", "ls", "--recursive", "s3://out").contains("left")))
    }
}
