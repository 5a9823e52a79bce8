// An export that goes to a store: in parts, as its bytes come.

import ClusterModel
import OCRClient
import ObjectStorage
import Results
import SystemPackage
import SystemSupport

extension OperationContext {
    /// Writes the export as an object, manifest and failures as objects beside it.
    func upload(_ asked: ExportRequest, to source: SourceReference) async throws -> ExportTally {
        guard let location = S3Location(source), !location.key.isEmpty, location.key.last != UInt8(ascii: "/") else {
            throw OperationError("\(source.text) has no object key", hint: "expected s3://bucket/key", kind: .badUsage)
        }
        let stores = try StoreAccess.stores(try configuration(), environment: environment, retriesLonger: true)
        let scratch = try ScratchFolder()
        var request = asked
        request.plan.isResumable = false
        request.plan.givenName = Array(location.key.split(separator: UInt8(ascii: "/")).last ?? [])
        let tally: ExportTally
        do {
            if request.plan.format.tree != nil, !request.plan.isPacked {
                request.plan.path = scratch.path + Array("/tree".utf8)
                tally = try await transfer(request)
                try await put(folder: request.plan.path ?? [], stores.s3, location)
                return tally
            }
            try await removeLeftovers(stores.s3, location)
            request.plan.manifestPath = scratch.path + Array("/manifest".utf8)
            request.plan.failuresPath = scratch.path + Array("/failures".utf8)
            if request.plan.format == .sqlite {
                request.plan.path = scratch.path + Array("/database".utf8)
                tally = try await transfer(request)
                try await send(file: request.plan.path ?? [], StreamingUpload(stores.s3, location))
                request.plan.manifestPath = scratch.path + Array("/database.manifest.json".utf8)
                request.plan.failuresPath = scratch.path + Array("/database.failures.jsonl".utf8)
            } else {
                tally = try await stream(request, StreamingUpload(stores.s3, location))
            }
            for (ending, path) in [
                (".failures.jsonl", request.plan.failuresPath), (".manifest.json", request.plan.manifestPath),
            ] {
                let beside = location.with(key: location.key + Array(ending.utf8))
                try await send(file: path ?? [], StreamingUpload(stores.s3, beside))
            }
        } catch let error as StoreError {
            throw OperationError(error.text, hint: "fix the problem and rerun the command; the export starts over")
        }
        return tally
    }

    /// Sends the bytes as they come: a part of them, and a row, are in memory.
    private func stream(_ request: ExportRequest, _ object: StreamingUpload) async throws -> ExportTally {
        let buffer = BufferedOutput()
        return try await abandoningOnError(object) {
            let tally = try await transfer(request, output: buffer) {
                while buffer.bytes.count >= object.partByteCount {
                    try await object.append(buffer.take(object.partByteCount))
                }
            }
            try await object.finish(buffer.take(buffer.bytes.count))
            return tally
        }
    }

    private func send(file path: [UInt8], _ object: StreamingUpload) async throws {
        let file = try FileDescriptor.open(bytes: path)
        defer { file.release() }
        try await abandoningOnError(object) {
            while true {
                let size = object.partByteCount
                let piece = try file.read(upTo: size)
                guard piece.count == size else {
                    try await object.finish(piece)
                    return
                }
                try await object.append(piece)
            }
        }
    }

    private func abandoningOnError<Value>(_ object: StreamingUpload, _ send: () async throws -> Value) async throws
        -> Value
    {
        do {
            return try await send()
        } catch {
            do throws(StoreError) {
                try await object.abandon()
            } catch {
                report(.note("uploaded parts remain in the bucket: \(error.text)"))
            }
            throw error
        }
    }

    /// Parts of an earlier export that was killed cost money, and would stay for ever.
    private func removeLeftovers(_ s3: S3Client, _ location: S3Location) async throws(StoreError) {
        do throws(StoreError) {
            for upload in try await s3.openUploads(location) {
                try await s3.abortUpload(location, upload: upload)
                report(.note("an interrupted upload to the same key was removed; the export starts over"))
            }
        } catch  where error.kind != .cancelled {
            report(.note("cannot check for interrupted uploads to the same key (\(error.text))"))
        }
    }

    /// Files that are sent at the same time.
    private static let width = 8

    /// Sends every file of a folder, its manifest last.
    private func put(folder: [UInt8], _ s3: S3Client, _ location: S3Location) async throws {
        let manifest = Array("manifest.json".utf8)
        @Sendable func put(_ name: [UInt8]) async throws {
            let ending: [UInt8] = [UInt8(ascii: "/")] + name
            try await send(file: folder + ending, StreamingUpload(s3, location.with(key: location.key + ending)))
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            var names = FolderFiles(folder)
            var started = 0
            while let name = try names.next() {
                if name == manifest { continue }
                if started >= Self.width { try await group.next() }
                started += 1
                group.addTask { try await put(name) }
            }
            try await group.waitForAll()
        }
        try await put(manifest)
    }
}
