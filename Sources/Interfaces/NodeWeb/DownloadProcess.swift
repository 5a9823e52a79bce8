// An export for a browser runs in a child process: merging PDFs parses what workers made of untrusted images, and a large
// export must not take the node's memory. The request and the error cross as JSON, the file on standard output,
// and the configuration and warnings as files in the child's temporary folder.

import ClusterModel
import Dashboard
import FoundationEssentials
import Glibc
import OCRClient
import Operations
import Results
import Synchronization
import SystemPackage
import SystemSupport
import WorkerPool

/// A running download. Killed with the last reference to it.
package final class DownloadProcess: Sendable {
    /// What the child exports.
    struct Request: Codable, Sendable {
        let batch: String
        let format: String
        let isPartial: Bool
        let dataDirectory: String
        /// Only this file, as a `DocumentFormat`.
        var source: [UInt8]?
        let style: DocumentStyle
    }

    /// The first argument of the child; not for people.
    package static let command: String = "download-worker"
    private static let configurationName: String = "/cluster.conf"
    private static let warningsName: String = "/warnings"
    /// As much as a pipe holds.
    private static let pieceByteCount: Int = 64 << 10

    private let process: SpawnedProcess
    private let output: FileDescriptor
    private let errors: FileDescriptor
    /// Counts this download against the limit on concurrent downloads for as long as it exists.
    private let permit: Permits.Permit
    /// The child's TMPDIR. A child that is killed cannot remove its own files.
    private let scratch: ScratchFolder
    private let reads = BlockingQueue("download")

    /// Starts the child and waits for its first bytes, so that a refusal is an error and not a broken file.
    ///
    /// - Returns: the download, and the warnings that came before its first byte.
    static func start(_ request: Request, _ context: OperationContext, _ permit: Permits.Permit) async throws
        -> Download
    {
        let process = try await BlockingQueue("download").run {
            try DownloadProcess(request, configuration: context.pinnedConfiguration ?? [], permit)
        }
        let first = Mutex<[UInt8]?>(try await process.next())
        let warnings: [String] = await process.reads.run {
            let path = String(decoding: process.scratch.path, as: UTF8.self) + warningsName
            return ((try? Files.read(path, upTo: pieceByteCount)) ?? []).split(separator: 0x0A).map {
                String(decoding: $0, as: UTF8.self)
            }
        }
        return Download(
            pieces: AsyncThrowingStream {
                if let piece = first.withLock({ $0.take() }) { return piece }
                return try await process.next()
            }, warnings: warnings)
    }

    private init(_ request: Request, configuration: [UInt8], _ permit: Permits.Permit) throws {
        let json = String(decoding: try JSONEncoder().encode(request), as: UTF8.self)
        let scratch = try ScratchFolder()
        var environment: [String: String] = ProcessInfo.processInfo.environment
        environment["TMPDIR"] = String(decoding: scratch.path, as: UTF8.self)
        try Self.append(configuration, to: scratch.path + Self.configurationName.utf8)
        let ends = try SpawnedProcess.pipe()
        defer { ends.write.release() }
        do {
            let program: String = WorkerPoolConfiguration.ownExecutable
            (process, output) = try SpawnedProcess.piping(
                program, arguments: [program, Self.command, json], environment: environment, errors: ends.write)
        } catch {
            ends.read.release()
            throw OperationError("the export could not be started: \(error)", kind: .unavailable)
        }
        errors = ends.read
        self.permit = permit
        self.scratch = scratch
    }

    private static func append(_ bytes: [UInt8], to path: [UInt8]) throws {
        let file = try FileDescriptor.open(bytes: path, .writeOnly, options: [.create, .append], permissions: 0o600)
        defer { file.release() }
        try file.write(all: bytes)
    }

    deinit {
        output.release()
        errors.release()
        process.killAll()
        Task { [process, reads, scratch] in
            await reads.run {
                _ = process.wait()
                ScratchFolder.remove(scratch.path)
            }
        }
    }

    /// The next bytes; nil after the last. Throws what the export has failed with. A cancelled task ends the export.
    func next() async throws -> [UInt8]? {
        try await withTaskCancellationHandler {
            try await reads.run(read)
        } onCancel: {
            process.killAll()
        }
    }

    /// Blocks.
    @Sendable private func read() throws -> [UInt8]? {
        let piece: [UInt8] = try output.readSome(upTo: Self.pieceByteCount)
        guard piece.isEmpty else { return piece }
        let said: [UInt8] = try errors.read(upTo: Self.pieceByteCount)
        let status: Int32 = process.wait()
        guard status != 0 else { return nil }
        throw (try? JSONDecoder().decode(OperationError.self, from: Data(said.split(separator: 0x0A).last ?? [])))
            ?? OperationError("the export failed (exit \(status))", kind: .unavailable)
    }

    /// The child's side. Returns its exit status.
    package static func serve(_ json: String) async -> Int32 {
        signal(SIGPIPE, SIG_IGN)
        do {
            let request = try JSONDecoder().decode(Request.self, from: Data(json.utf8))
            let environment: [String: String] = ProcessInfo.processInfo.environment
            let folder: String = environment["TMPDIR"] ?? ""
            let context = OperationContext(
                dataDirectory: .success(Array(request.dataDirectory.utf8)),
                configurationFile: folder + configurationName, environment: environment, program: command
            ) { event in
                guard case .warning(let text) = event else { return }
                try? append(Array("\(text)\n".utf8), to: Array((folder + warningsName).utf8))
            }
            if let source = request.source, let format = DocumentFormat(rawValue: request.format) {
                try await context.document(
                    of: SourceReference(bytes: source), in: request.batch, as: format,
                    acceptsPartial: request.isPartial, style: request.style,
                    to: try OutputFile(path: nil))
                return 0
            }
            guard let format = ExportFormat(rawValue: request.format) else {
                throw OperationError.badUsage("no such format")
            }
            var plan = ExportPlan(format: format, path: nil)
            plan.isPacked = format.tree != nil
            plan.isForExcel = format == .csv || format == .tables && request.style.isForExcel
            plan.requiresTables = format == .tables
            var export = ExportRequest(batch: request.batch, plan: plan, acceptsPartial: request.isPartial)
            export.documents.omitsRunningHeads = request.style.omitsRunningHeads
            (export.documents.baseURL, export.documents.imageURL) = (request.style.baseURL, request.style.imageURL)
            try export.documents.checkURLs()
            export.requiresPDFs = !request.isPartial
            _ = try await context.export(export, stream: try OutputFile(path: nil))
            return 0
        } catch {
            // On a line of its own: a library may have written warnings before.
            try? FileDescriptor.standardError.write(
                all: [0x0A] + ((try? JSONEncoder().encode(OperationError(from: error))) ?? Data()))
            return 1
        }
    }
}
