// `node watch`: shows and stops what fills batches by itself.

import ArgumentParser
import OCRClient
import Results
import Terminal

/// `node watch`.
struct WatchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch", abstract: "List and stop watches (started by `node submit --watch`).",
        subcommands: [WatchListCommand.self, WatchStopCommand.self])
}

/// `node watch ls`.
struct WatchListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ls", abstract: "List watches with their node, progress and errors.",
        discussion: "Example: node watch ls --batch letters", aliases: ["list"])

    @OptionGroup var client: ClientOptions

    @Option(help: ArgumentHelp("Batch name (default: all batches).", valueName: "name"))
    var batch: String?

    @Flag(help: "Print the result as JSON.")
    var json = false

    func run() async throws {
        let watches = try await client.withNode { try await $0.watches(of: batch) }
        if json {
            Output.resultLine([("watches", .array(watches.map(\.json)))])
        } else if watches.isEmpty {
            Output.message("there are no watches; start one with `node submit --watch`")
        } else {
            for line in Self.lines(watches) { Output.resultLine(line) }
        }
    }

    private static func lines(_ watches: [WatchDetail]) -> [String] {
        var table = TextTable([
            .text("WATCH"), .text("BATCH"), .text("STATE"), .text("NODE"), .number("NEW"), .number("KNOWN"),
            .number("WAITING"), .text("LAST SCAN"), .text("SOURCE"),
        ])
        var remarks: [String] = []
        for watch in watches {
            let progress = watch.progress
            let secondsSinceScan = progress?.secondsSinceScan
            table.add([
                String(watch.id.prefix(8)), HumanText.printable(watch.batch), watch.state,
                HumanText.printable(watch.runner ?? "-"),
                HumanText.count(progress.map { $0.newCount + $0.changedCount }),
                HumanText.count(progress?.knownCount), HumanText.count(progress?.unsettled),
                secondsSinceScan.map { "\(HumanText.duration($0)) ago" } ?? "-",
                HumanText.printable(watch.source.text),
            ])
            for text in watch.remarks { remarks.append("\(watch.id.prefix(8)): \(HumanText.printable(text))") }
        }
        return table.lines + (remarks.isEmpty ? [] : [""] + remarks)
    }
}

/// `node watch stop`.
struct WatchStopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "stop", abstract: "Stop watches; jobs that they submitted are kept.",
        discussion: "Example: node watch stop 3fa9c1")

    @OptionGroup var client: ClientOptions

    @Argument(help: ArgumentHelp("Watch IDs or unique ID prefixes.", valueName: "id"))
    var ids: [String] = []

    @Option(help: ArgumentHelp("Stop all watches of this batch.", valueName: "name"))
    var batch: String?

    @Flag(help: "Print the result as JSON.")
    var json = false

    func validate() throws {
        if ids.isEmpty == (batch == nil) { throw ValidationError("Specify watch IDs or --batch.") }
    }

    func run() async throws {
        let stopped = try await client.withNode { try await $0.stopWatches(ids, of: batch) }
        for watch in stopped {
            guard let reason = watch.reason else { continue }
            Output.message("warning: watch \(watch.id.prefix(8)): \(reason); submit its source once more")
        }
        if json {
            Output.resultLine([("stopped", .array(stopped.map { .text($0.id) }))])
        } else {
            for watch in stopped {
                Output.resultLine("watch \(watch.id.prefix(8)) of \(watch.source.text) is stopped")
            }
            if stopped.isEmpty { Output.message("none of them was running") }
        }
    }
}
