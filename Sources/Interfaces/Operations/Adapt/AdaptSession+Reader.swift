// `node adapt --reader`: a fallback engine's answers stand in for transcriptions.

import ClusterModel
import FoundationEssentials
import NodeEngine
import OCRClient
import Readers
import Results
import SystemSupport

extension AdaptSession {
    /// The fallback engine of the request. Throws `OperationError` if this machine lacks it. Blocks.
    func reader() throws -> ReaderDefinition? {
        guard let name = request.reader else { return nil }
        let definitions: [ReaderDefinition] = try context.readers(settings, slots: slotCount)
        guard let found = definitions.first(where: { $0.name == name && $0.reads(base) }) else {
            throw OperationError(
                "this machine has no fallback engine '\(name)' that reads \(base)",
                hint: "`node readers` lists the available ones", kind: .refused)
        }
        return found
    }

    /// Sends every readable page to the engine, whatever its confidence.
    ///
    /// - Parameter folder: is created for the page images.
    func ask(_ reader: ReaderDefinition, about pages: [AdaptPage], in folder: String) async throws -> [AdaptPage] {
        try await queue.run { try Files.makeFolder(folder, permissions: 0o700) }
        let engine: FallbackEngine = context.engine(reader, readable: folder)
        defer { engine.stop() }
        let readable: [AdaptPage] = pages.filter { $0.problem == nil }
        let answered: [AdaptPage] = try await process(readable, as: .pictures, step: "Asking \(reader.name)") {
            page, image in
            let path: String = "\(folder)/\(UUID().uuidString).png"
            do {
                try await queue.run { try AtomicFile.replace(path, with: image, synchronises: false) }
                page.reference = try await engine.read(ReaderPage(path: path, language: base)).text
            } catch {
                page.problem = "\(reader.name) did not read it: \((error as? ReaderFailure)?.text ?? "\(error)")"
            }
            await queue.run { _ = try? FileManager.default.removeItem(atPath: path) }
        }
        if case let micros = engine.metrics.spentMicros, micros > 0 {
            context.report(.note("\(reader.name) cost $\(HumanText.amount(Double(micros) / 1e6))"))
        }
        return answered + pages.filter { $0.problem != nil }
    }
}
