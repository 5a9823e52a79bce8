// Measures one image of a METS file, on this machine or on a server, by reading little more than its header.

import ClusterModel
import ImageSources
import OCR
import ObjectStorage
import Submission
import SystemPackage
import SystemSupport

/// Gives `PixelSize` the pieces of one file.
final class ImageSample {
    /// Requests for one image, without retries and redirects: its beginning, and a TIFF's directory.
    private static let requestLimit: Int = 2
    /// Bytes that are cheaper to read than to skip with another request.
    private static let gapByteCount: Int = 256 << 10
    /// Bytes that are downloaded to reach a TIFF's directory on a server without range requests.
    private static let surplusByteLimit: Int64 = 128 << 20

    private let source: SourceReference
    private let stores: Result<RemoteStores, any Error>?
    private var transfer: ObjectTransfer?
    /// What the transfer has delivered, and where in the file that begins.
    private var (received, start): ([UInt8], Int) = ([], 0)
    private var requestCount: Int = 0

    /// - Parameter stores: may be nil for a path.
    init(_ source: SourceReference, stores: Result<RemoteStores, any Error>?) {
        (self.source, self.stores) = (source, stores)
    }

    func measure() async -> BookPages.Measurement {
        do {
            return try await PixelSize.read(read).map {
                .size(width: $0.width, height: $0.height, hasFurtherImages: $0.hasFurtherImages)
            } ?? .notAnImage
        } catch let failure as Failure {
            return failure.code == .unsupportedFormat
                ? .unknownSize(reason: failure.detail) : .unreachable(reason: failure.detail)
        } catch {
            return .unreachable(reason: "\(error)")
        }
    }

    private func read(at offset: Int, count: Int) async throws -> [UInt8] {
        guard !source.isPath, let stores = try stores?.get() else {
            return try await readFile(at: offset, count: count)
        }
        if transfer == nil || !(start...(start + received.count + Self.gapByteCount)).contains(offset) {
            requestCount += 1
            guard requestCount <= Self.requestLimit else {
                throw Failure(.unsupportedFormat, "reading its size takes more than \(Self.requestLimit) requests")
            }
            (received, start) = ([], offset)
            // The earlier transfer ends first, because it may hold the server's only connection.
            transfer = try stores.transfer(source, expected: nil)
            _ = try await transfer?.open(from: Int64(offset))
            guard transfer?.surplus ?? 0 <= Self.surplusByteLimit else {
                throw Failure(.unsupportedFormat, "its size is at the end, and the server ignores range requests")
            }
        }
        while start + received.count < offset + count, let piece = try await transfer?.next() { received += piece }
        return Array(received.dropFirst(offset - start).prefix(count))
    }

    private func readFile(at offset: Int, count: Int) async throws -> [UInt8] {
        try await BlockingQueue("image-header").run { [source] in
            let file: OpenFile = try FileSource.openFile(source, maximumBytes: .max).get()
            defer { withExtendedLifetime(file) {} }
            var bytes = [UInt8](repeating: 0, count: count)
            let got: Int = try bytes.withUnsafeMutableBytes {
                try FileDescriptor(rawValue: file.descriptor).read(fromAbsoluteOffset: Int64(offset), into: $0)
            }
            return Array(bytes.prefix(got))
        }
    }
}
