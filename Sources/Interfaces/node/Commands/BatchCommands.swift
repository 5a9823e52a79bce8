import ArgumentParser
import FoundationEssentials
import Glibc
import ClusterModel
import OCRClient
import Operations
import Reports
import Results
import Terminal

/// `node batches`.
package struct BatchesCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "batches", abstract: "List batches.", discussion: "Example: node batches --json")

    @OptionGroup package var client: ClientOptions

    @Flag(help: "Print the result as JSON.")
    package var json = false

    package init() {}

    package func run() async throws {
        try await runCommand {
            let batches = try await client.withNode { try await $0.batches().batches }
            if json {
                Output.resultLine(JSONValue.object([("batches", .array(batches.map(document)))]).line)
            } else if batches.isEmpty {
                Output.message("there are no batches yet; start one with `node submit`")
            } else {
                for line in StatusReport.table(of: batches.map(\.counts)) { Output.resultLine(line) }
                for line in StatusReport.sinkLines(of: batches.map(\.counts)) { Output.resultLine(line) }
                for batch in batches {
                    guard let first = batch.improves else { continue }
                    Output.resultLine(HumanText.printable("\(batch.counts.name): second pass of \(first)"))
                }
                for batch in batches where batch.watches > 0 {
                    Output.resultLine(
                        "\(HumanText.printable(batch.counts.name)): watches running: "
                            + "\(HumanText.count(batch.watches)) (node watch ls)")
                }
            }
            return 0
        }
    }

    private static func members(_ profile: Profile) -> [(String, JSONValue)] {
        let known: [(String, JSONValue)] = Profile.options.filter { profile.unknownOptions[$0.name] == nil }.map {
            option in
            let text: String = option.text(profile)
            let value: JSONValue =
                switch option.kind {
                case .flag: .bool(text == "true")
                case .integer: JSONValue(Int(text))
                case .choice, .text: .nonEmpty(text)
                case .list: .array(text.split(separator: ",").map { .text(String($0)) })
                case .assignments, .lines: .array(text.split(separator: "\n").map { .text(String($0)) })
                }
            return (option.name, value)
        }
        return known + profile.unknownOptions.sorted { $0.key < $1.key }.map { ($0.key, .text($0.value)) }
    }

    private func document(_ batch: BatchDetail) -> JSONValue {
        .object(
            StatusReport.members(batch.counts) + [("language", .text(batch.language))] + Self.members(batch.profile) + [
                ("improves", JSONValue(batch.improves)),
                ("watches", .unsigned(batch.watches)),
                ("created", .text(Date(timeIntervalSince1970: Double(batch.createdSeconds)).formatted(.iso8601))),
            ])
    }
}

/// `node batch`.
package struct BatchCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "batch", abstract: "Manage batches.",
        subcommands: [BatchListCommand.self, BatchRemoveCommand.self, BatchAcceptCommand.self])

    package init() {}
}

/// `node batch ls`.
package struct BatchListCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "ls", abstract: "List batches; the same as `node batches`.", discussion: "Example: node batch ls",
        aliases: ["list"])

    @OptionGroup package var batches: BatchesCommand

    package init() {}

    package func run() async throws { try await batches.run() }
}

/// `node batch rm`.
package struct BatchRemoveCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "rm", abstract: "Remove a batch with its jobs, results and second passes, after confirmation.",
        discussion: "Example: node batch rm letters --yes", aliases: ["remove"])

    @OptionGroup package var client: ClientOptions

    @Argument(help: ArgumentHelp("Batch name.", valueName: "batch"))
    package var name: String

    @Flag(name: .shortAndLong, help: "Do not ask for confirmation.")
    package var yes = false

    @Flag(help: "Print the result as JSON.")
    package var json = false

    package init() {}

    package func run() async throws {
        try await runCommand {
            let count: UInt64 = try await client.withNode { admin in
                guard let batch = try await admin.batches().batch(named: name) else {
                    throw OperationError(
                        "there is no batch \(HumanText.printable(name))", hint: "see the list: node batches")
                }
                if !yes { try confirm(batch.counts) }
                return try await admin.remove(batch: name)
            }
            if json {
                Output.resultLine(
                    JSONValue.object([("batch", .text(name)), ("removed", .unsigned(count))]).line)
            } else {
                Output.resultLine(
                    "batch \(HumanText.printable(name)) removed with \(HumanText.count(count)) jobs")
            }
            return 0
        }
    }

    private func confirm(_ counts: BatchStatus) throws {
        guard isatty(STDIN_FILENO) == 1 else {
            throw OperationError(
                "the removal of batch \(HumanText.printable(name)) was not confirmed", hint: "add --yes", kind: .refused
            )
        }
        Output.message(
            "Remove batch \(HumanText.printable(name)) with \(HumanText.count(counts.total)) jobs, "
                + "\(HumanText.count(counts.done)) of them done? [y/N]")
        let answer = readLine()?.lowercased() ?? ""
        guard answer == "y" || answer == "yes" else {
            throw OperationError("nothing was removed", kind: .refused)
        }
    }
}
