// The files that were recognised, for the delivery of their searchable PDFs.

import ClusterModel
import Glibc
import ImageSources
import NodeServices
import OCRClient
import ObjectStorage
import Results
import SystemPackage
import SystemSupport
import Wire

/// Finds an original on this machine, or else fetches it: through a node, or without a cluster from its URL.
struct Originals: Sendable {
    let context: OperationContext
    let relocations: [DocumentOptions.Relocation]
    /// Nil where there is no node.
    var cluster: AdminClient?

    /// Opens the file of a source with the bytes that were recognised. Blocks.
    ///
    /// - Parameter scratch: a folder for what is fetched.
    func open(_ held: HeldSource, scratch: [UInt8]) throws(Failure) -> OpenFile {
        let moved = relocations.first { held.source.bytes.starts(with: $0.old) }
        let source: SourceReference =
            moved.map { SourceReference(bytes: $0.new + held.source.bytes.dropFirst($0.old.count)) } ?? held.source
        let asksNode: Bool = cluster != nil && moved == nil
        if source.isPath {
            do throws(Failure) {
                return try FileSource.openFile(source, maximumBytes: .max).get().verified(as: held)
            } catch {
                guard asksNode else { throw Self.advising(error) }
            }
        }
        let path: [UInt8] = scratch + Array("/original".utf8)
        defer { CPath.with(path) { _ = unlink($0) } }
        let failure: Failure? = BlockingCall.wait {
            await fetch(source, job: asksNode ? held.content?.job : nil, to: path)
        }
        if let failure { throw Self.advising(failure) }
        return try FileSource.openFile(SourceReference(bytes: path), maximumBytes: .max).get().verified(as: held)
    }

    private static func advising(_ failure: Failure) -> Failure {
        Failure(failure.code, "its PDF needs the original (--originals gives its new location): \(failure.detail)")
    }

    private func fetch(_ source: SourceReference, job: String?, to path: [UInt8]) async -> Failure? {
        let disk = BlockingQueue("original")
        do {
            let file = try FileDescriptor.open(
                bytes: path, .writeOnly, options: [.create, .truncate], permissions: 0o600)
            defer { file.release() }
            let take: @Sendable ([UInt8]) async throws -> Void = { bytes in
                try await disk.run { try file.write(all: bytes) }
            }
            if let job, let cluster {
                try await cluster.original(of: job, to: take)
                return nil
            }
            let transfer: ObjectTransfer = try context.stores().transfer(source, expected: nil)
            _ = try await transfer.open()
            while let piece = try await transfer.next() { try await take(piece) }
            return nil
        } catch let error as StoreError {
            return error.failure
        } catch {
            let problem = OperationError(from: error)
            return problem.failure ?? Failure(.sourceUnreachable, problem.message)
        }
    }

}
