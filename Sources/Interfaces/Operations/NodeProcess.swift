// Starting a node in the background.

import ClusterModel
import FoundationEssentials
import Glibc
import NodeSupport
import OCRClient
import SystemPackage
import SystemSupport

extension OperationContext {
    private static let logTailByteCount: Int = 64 << 10

    /// Starts this binary with other arguments, in a session of its own, and waits until its node answers.
    /// Throws what the node has said if it ends before; ends it when the task is cancelled.
    package func spawnNode(_ arguments: [String], dataDirectory: String, logPath: String) async throws -> SpawnedProcess
    {
        try DataDirectories.makeDirectory(dataDirectory)
        if let warning = NetworkFileSystem.warning(about: dataDirectory) {
            report(.warning("\(warning): \(NetworkFileSystem.advice)"))
        }
        let log = try LogOutput.open(logPath)
        defer { close(log) }
        let logEnd = lseek(log, 0, SEEK_END)
        let process: SpawnedProcess
        do throws(Errno) {
            let file = FileDescriptor(rawValue: log)
            process = try SpawnedProcess(
                Installation.current.executable, arguments: [program] + arguments, output: file, errors: file)
        } catch {
            throw OperationError("the node could not be started: \(error)")
        }
        while await NodeClient.processID(dataDirectory: dataDirectory) != UInt32(process.id) {
            if Task.isCancelled {
                // In a task that nobody has cancelled.
                await Task { await process.end(within: SpawnedProcess.endTimeout) }.value
                throw CancellationError()
            }
            if let code = try? await process.exitStatus(within: .milliseconds(20)) {
                let reason = Self.lastError(in: logPath, from: logEnd)
                throw OperationError(
                    reason?.message ?? "the node exited during startup (exit \(code))",
                    hint: [reason?.hint, "see \(logPath)"].compactMap(\.self).joined(separator: "; "),
                    kind: OperationError.Kind(exitStatus: code))
            }
        }
        return process
    }

    /// Returns why the node exited: the last "error: …" in its log from offset `start` on, and the hint below it.
    private static func lastError(in path: String, from start: off_t) -> (message: String, hint: String?)? {
        guard let file = try? FileDescriptor.open(bytes: Array(path.utf8)) else { return nil }
        defer { file.release() }
        guard let end = try? file.seek(offset: 0, from: .end),
            (try? file.seek(offset: max(Int64(start), end - Int64(logTailByteCount), 0), from: .start)) != nil,
            let data = try? file.read(upTo: logTailByteCount)
        else { return nil }
        let lines = String(decoding: data, as: UTF8.self).split(separator: "\n")
        for line in lines.reversed() where line.hasPrefix("{") {
            guard let fields = try? JSONDecoder().decode([String: String].self, from: Data(line.utf8)),
                fields["error"] != nil
            else { continue }
            return (fields["message"] ?? "", fields["hint"].flatMap { $0.isEmpty ? nil : $0 })
        }
        guard let index = lines.lastIndex(where: { $0.hasPrefix("error: ") }) else { return nil }
        let hint = lines[(index + 1)...].first.flatMap { $0.hasPrefix("  hint: ") ? String($0.dropFirst(8)) : nil }
        return (String(lines[index].dropFirst(7)), hint)
    }
}
