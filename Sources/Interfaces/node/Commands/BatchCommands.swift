import ArgumentParser
import FoundationEssentials
import ClusterModel
import OCRClient
import Reports
import Results
import Terminal

/// `node batches`.
struct BatchesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "batches", abstract: "List batches.", discussion: "Example: node batches --json")

    @OptionGroup var client: ClientOptions

    @Flag(help: "Print the result as JSON.")
    var json = false

    func run() async throws {
        let batches = try await client.withNode { try await $0.batches().batches }
        if json {
            Output.resultLine([("batches", .array(batches.map(document)))])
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
struct BatchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "batch", abstract: "Manage batches.",
        subcommands: [BatchListCommand.self, BatchRemoveCommand.self, BatchAcceptCommand.self])
}

/// `node batch ls`.
struct BatchListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ls", abstract: "List batches; the same as `node batches`.", discussion: "Example: node batch ls",
        aliases: ["list"])

    @OptionGroup var batches: BatchesCommand

    func run() async throws { try await batches.run() }
}

/// `node batch rm`.
struct BatchRemoveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rm", abstract: "Remove a batch with its jobs, results and second passes, after confirmation.",
        discussion: "Example: node batch rm letters --yes", aliases: ["remove"])

    @OptionGroup var client: ClientOptions

    @Argument(help: ArgumentHelp("Batch name.", valueName: "batch"))
    var name: String

    @Flag(name: .shortAndLong, help: "Do not ask for confirmation.")
    var yes = false

    @Flag(help: "Print the result as JSON.")
    var json = false

    func run() async throws {
        let count: UInt64 = try await client.withNode { admin in
            guard let batch = try await admin.batches().batch(named: name) else {
                throw OperationError(
                    "there is no batch \(HumanText.printable(name))", hint: "see the list: node batches")
            }
            if !yes { try confirm(batch.counts) }
            return try await admin.remove(batch: name)
        }
        if json {
            Output.resultLine([("batch", .text(name)), ("removed", .unsigned(count))])
        } else {
            Output.resultLine(
                "batch \(HumanText.printable(name)) removed with \(HumanText.count(count, "job"))")
        }
    }

    private func confirm(_ counts: BatchStatus) throws {
        let batch: String = HumanText.printable(name)
        try Terminal.confirm(
            "Remove batch \(batch) with \(HumanText.count(counts.total, "job")), "
                + "\(HumanText.count(counts.done)) of them done?",
            action: "the removal of batch \(batch)", refusal: "nothing was removed")
    }
}
