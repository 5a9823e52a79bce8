// Answers `search` and `jobs` for a user who has never started a node, from what `run` has left.

import ClusterModel
import Glibc
import OCRClient
import Results
import SystemSupport

extension OperationContext {
    /// Empty if the context has a node. One that is down must not be mistaken for one without results.
    var earlierRuns: [(folder: [UInt8], directory: String)] {
        guard server == nil, let directory = try? dataDirectory.get(), FileStatus(directory + "/lock".utf8) == nil,
            errno == ENOENT
        else { return [] }
        return RunDirectory.earlier(environment)
    }

    /// Whether `search` can take the output folders of runs in place of a node.
    package var hasOnlyRuns: Bool { !earlierRuns.isEmpty }

    /// Runs `body` with the context's node, or else with the temporary node of the latest run, which is started for it.
    ///
    /// - Parameter isNamed: whether the command line names the node, for which no other can stand in.
    package func withNodeOrLatestRun(isNamed: Bool, _ body: @Sendable (AdminClient) async throws -> Void) async throws {
        guard !isNamed, let (folder, directory) = earlierRuns.first else { return try await withNode(body) }
        report(
            .note("there is no node, so this is the run to \(HumanText.printable(SourceReference(bytes: folder).text))")
        )
        let flags: [String] = configurationFile.map { ["--config", DataDirectories.absolute($0)] } ?? []
        let isRunning: Bool = await NodeClient.processID(dataDirectory: directory) != nil
        let own: PrivateNode? =
            isRunning
            ? nil : try await PrivateNode.start(at: directory, flags: flags + ["--workers", "1"], context: self)
        do { try await NodeClient.with(dataDirectory: Array(directory.utf8), body) } catch {
            await own?.stop(isHurried: true)
            throw error
        }
        await own?.stop(isHurried: true)
    }
}
