// The node's side of `--server` (docs/internals/protocol.md#remote-commands): passes calls on to the admin socket, as far as
// the caller's role and `[api]` allow them, and stores the files that the command line uploads.

import ClusterModel
import Dashboard
import HTTPTypes
import Hummingbird
import ImageSources
import NIOCore
import NodeEngine
import NodeServices
import OCRClient
import Synchronization
import SystemSupport

extension API {
    /// The calls that may come over HTTP. Keys, joins and watches need a shell on a member.
    private static let methods: [String: Role] = [
        "Ping": .reading, "Status": .reading, "Wait": .reading, "Jobs": .reading, "Show": .reading, "Batches": .reading,
        "Export": .reading, "Search": .reading, "Watches": .reading, "Original": .reading, "Submit": .operating,
        "Retry": .operating, "Correct": .operating,
        "Cancel": .operating, "Relabel": .operating, "RemoveBatch": .operating, "Pause": .operating,
        "Resume": .operating, "Drain": .operating,
        "DrainGroup": .operating, "PutModel": .operating, "GetModel": .reading,
    ]
    /// Above a chunk of a submission.
    private static let requestByteLimit: Int = 4 << 20

    func tunnel(_ call: Call) async throws -> Response {
        let method: String = call.text("method") ?? ""
        guard let role = Self.methods[method] else {
            throw OperationError.refused(
                "forbidden", "this command cannot use --server", hint: "run it on a node's machine")
        }
        if role == .operating { try call.role.requireOperator() }
        // The request's permit is released with the response header, so the body holds a permit of its own.
        let permit: Permits.Permit = try queries.take()
        let body = ResponseBody { writer in
            defer { withExtendedLifetime(permit) {} }
            let frames = BoundedChannel<ByteBuffer>(limit: 4)
            let progress = ReadProgress()
            let tasks = [
                Task { await relay(method, call.request.body, progress, to: frames) }, Task { await frames.beat() },
            ]
            defer {
                for task in tasks { task.cancel() }
                frames.close()
            }
            let stream: AsyncThrowingStream<ByteBuffer, any Error> = frames.stream
            let pieces = AsyncThrowingStream {
                try await stream.first { _ in true }.map { progress.takeReceipt() + $0.readableBytesView }
            }
            try await Delivery(connection: call.connection).body(of: Download(pieces: pieces)).write(writer)
        }
        var headers: HTTPFields = [.contentType: "application/octet-stream"]
        for (name, value) in [(TunnelFrame.nginxHeader, "no"), (TunnelFrame.receiptsHeader, "yes")] {
            if let name = HTTPField.Name(name) { headers[name] = value }
        }
        return Response(status: .ok, headers: headers, body: body)
    }

    private func relay(
        _ method: String, _ body: RequestBody, _ progress: ReadProgress, to frames: BoundedChannel<ByteBuffer>
    )
        async
    {
        let refusal = Mutex<OperationError?>(nil)
        @Sendable func request(_ write: AdminClient.MessageWriter) async throws {
            do {
                var reader = TunnelReader(byteLimit: Self.requestByteLimit)
                for try await piece in body {
                    progress.add(piece.readableBytes)
                    // The receipt goes with the next frame, so there has to be one.
                    frames.offer(TunnelFrame.heartbeat.bytes)
                    for case .message(let bytes) in try reader.frames(after: piece) { try await write(bytes) }
                }
                guard reader.isBetweenFrames else { throw OperationError.badUsage("the request is truncated") }
            } catch let error as OperationError {
                refusal.withLock { $0 = error }
                throw error
            }
        }
        var failure: OperationError?
        do {
            try await admin.relay(method, rules: rules, request: request) {
                try await frames.send(TunnelFrame.message($0).bytes)
            }
        } catch {
            failure = OperationError(from: error)
        }
        try? await frames.send(TunnelFrame.end(refusal.withLock { $0 } ?? failure).bytes)
        frames.finish(.success(()))
    }

    private func upload(namedBy call: Call) async throws -> (Batch, SourceReference, SourceFingerprint) {
        let source = SourceReference(text: call.text("source") ?? "")
        let fingerprint = SourceFingerprint(
            byteCount: Int64(call.integer("bytes") ?? 0), modifiedNanoseconds: Int64(call.integer("fingerprint") ?? 0))
        guard source.isPath, source.bytes.count <= Limits.sourceByteCount, fingerprint.isUpload else {
            throw OperationError.badUsage("the request does not name an upload")
        }
        guard fingerprint.byteCount <= incoming.byteLimit else {
            throw OperationError.refused(
                "too-large", "\(fingerprint.byteCount) bytes, more than \(incoming.byteLimit) ([limits] max_bytes)")
        }
        return (try await host.batch(named: call.text("batch") ?? ""), source, fingerprint)
    }

    /// "done" if the batch has recognised every page of this very file and has its PDF, so that nobody will need its bytes.
    func uploadState(_ call: Call) async throws -> Response {
        let (batch, source, fingerprint) = try await upload(namedBy: call)
        let file: FileDetail? = try await admin.file(of: JobTarget(source: source.bytes), in: batch.id.selector)
        var isDone: Bool =
            file?.result.outcome == .done && file?.result.verdict.shortfall == nil
            && file?.jobs.first?.fingerprint == fingerprint
        if let sent = call.integer("companion"), let job = file?.jobs.first?.specification(in: batch.id) {
            let known: Int64? = Companion(stored: job.companion)?.fingerprint?.modifiedNanoseconds
            // A submission with other existing OCR reruns the job.
            if known.map({ $0 != Int64(sent) }) ?? (batch.profile.existingText == .keep) { isDone = false }
        }
        if isDone, await host.lacksPDF(of: source, in: batch) { isDone = false }
        return Response(Array((isDone ? "done" : "wanted").utf8), type: "text/plain")
    }

    func storeUpload(_ call: Call) async throws -> Response {
        let (batch, source, fingerprint) = try await upload(namedBy: call)
        var call: Call = call
        let files: [IncomingFile] = try await incoming.receive(&call)
        try await BlockingQueue("upload").run {
            let file: OpenFile = try open(files[0])
            guard try file.uploadFingerprint(name: source) == fingerprint else {
                throw OperationError.refused("source-changed", "\(source.text) changed while it was uploaded")
            }
            _ = try host.uploads.store(file, as: source, fingerprint, in: batch)
        }
        return Response(Array("stored".utf8), type: "text/plain")
    }
}

/// How much of a request has been read, and whether its sender knows.
private final class ReadProgress: Sendable {
    private let state = Mutex<(count: UInt64, isTold: Bool)>((0, true))

    func add(_ count: Int) { state.withLock { $0 = ($0.count + UInt64(count), false) } }

    /// The bytes of a frame, or none if nothing is new.
    func takeReceipt() -> [UInt8] {
        state.withLock { state in
            defer { state.isTold = true }
            return state.isTold ? [] : Array(buffer: TunnelFrame.receipt(state.count).bytes)
        }
    }
}
