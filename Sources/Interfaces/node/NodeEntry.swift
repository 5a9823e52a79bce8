// The one binary: a worker when the node starts it as one, otherwise the commands of docs/reference/commands.md.

import Adaptation
import ArgumentParser
import ClusterModel
import Glibc
import NodeSupport
import NodeWeb
import Readers
import SystemSupport
import WorkerMain
import WorkerPool

@main
struct NodeEntry {
    static func main() async {
        Installation.current.restoreEnvironment()
        let arguments = CommandLine.arguments
        // Before anything else: a worker confines itself while it has one thread.
        if arguments.count > 2, arguments[1] == "worker" {
            runWorker(nodeID: arguments[2], Array(arguments.dropFirst(3)))
        }
        if arguments.count == 3, arguments[1] == ReaderLauncher.command { ReaderLauncher.run(arguments[2]) }
        if arguments.count == 3, arguments[1] == TrainerLaunch.command { TrainerLaunch.run(arguments[2]) }
        if arguments.count == 3, arguments[1] == DownloadProcess.command {
            exit(await DownloadProcess.serve(arguments[2]))
        }
        if arguments.count == 2, arguments[1] == ScoreWorker.command { exit(ScoreWorker.serve()) }
        AccelerateCommand.runIfCalled(with: arguments)
        await RootCommand.runNamed()
    }

    /// `node worker NODE-ID [pictures|lines]` and `node worker pdf`: not for people.
    private static func runWorker(nodeID: String, _ rest: [String]) -> Never {
        if nodeID == AssemblyProcess.argument {
            WorkerProcess.run(prepare: { _ in PictureWorker.prepare() }) { _ in AssemblyWorker() }
        }
        if rest == [PictureWorker.argument] {
            WorkerProcess.run(prepare: { _ in PictureWorker.prepare() }) { _ in PictureWorker() }
        }
        guard rest.isEmpty || rest == [LineWorker.argument], let bits = Bits128(hex: nodeID) else {
            Output.failure(OperationError("`node worker` is started by a node, not by hand", hint: "see `node --help`"))
            exit(64)
        }
        var fastEngineOff: String?
        if !rest.isEmpty {
            WorkerProcess.run(
                prepare: { fastEngineOff = RecognitionWorker.prepare($0) }, readable: RecognitionWorker.linkedModels
            ) {
                LineWorker(RecognitionWorker($0, node: NodeID(bits), fastEngineOff: fastEngineOff))
            }
        }
        WorkerProcess.run(
            prepare: { fastEngineOff = RecognitionWorker.prepare($0) }, readable: RecognitionWorker.linkedModels
        ) {
            RecognitionWorker($0, node: NodeID(bits), fastEngineOff: fastEngineOff)
        }
    }
}

/// The root of all commands.
struct RootCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: ProgramName.current, abstract: "Distributed OCR for millions of scanned pages.",
        version: NodeFacts.version,
        groupedSubcommands: groups)
}
