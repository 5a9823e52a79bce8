// `node backup` and `node restore`.

import ArgumentParser
import Backups
import ClusterModel
import Glibc
import Operations
import Reports
import Results
import Submission

struct BackupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Back up the batches, jobs and results of the whole cluster to one file.",
        discussion: """
            The cluster keeps working meanwhile. The backup contains neither scans, nor the cluster key, nor results \
            that are already in a sink.

            Exit status: 0 the backup is complete; 2 jobs may be missing.

            Example: node backup ocr.backup
            """)

    @OptionGroup var client: ClientOptions

    @Argument(help: "The file to write, or - for standard output. An earlier backup is replaced at the end.")
    var file: String

    @Option(
        name: .customLong("batch"),
        help: ArgumentHelp("Back up only this batch and its second passes. Repeatable.", valueName: "name"))
    var batches: [String] = []

    @Flag(help: "Write the backup even if jobs may be missing.")
    var partial = false

    @Flag(help: "Print the result as JSON.")
    var json = false

    func validate() throws {
        guard file == "-" else { return }
        if json { throw ValidationError("--json cannot be combined with a backup to standard output.") }
        if isatty(STDOUT_FILENO) == 1 { throw ValidationError("Redirect standard output, or specify a file.") }
    }

    func run() async throws {
        let path: [UInt8]? = file == "-" ? nil : RawArguments.process.bytes(of: file)
        let batches = try await client.context().backup(to: path, batches: batches, acceptsPartial: partial)
        try BackupReport(batches: batches, file: file)
            .show(verb: "backed up", json: json, write: path == nil ? Output.message : Output.resultLine)
    }
}

struct RestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Restore a backup into the running cluster.",
        discussion: """
            Verifies the whole file first. Jobs that the cluster has in a later state stay as they are, so repeating the \
            command is safe. Pending jobs read their files through this node.

            Exit status: 0 everything is restored; 1 the file is damaged or truncated; 2 the backup or the restore is \
            incomplete; 3 another batch has the same name.

            Example: node restore ocr.backup
            """)

    @OptionGroup var client: ClientOptions

    @Argument(help: "A file that `node backup` wrote.")
    var file: String

    @Option(
        name: .customLong("batch"),
        help: ArgumentHelp("Restore only this batch and its second passes. Repeatable.", valueName: "name"))
    var batches: [String] = []

    @Flag(help: "Verify the file and list its batches. Needs no node.")
    var dryRun = false

    @Flag(help: "Print the result as JSON.")
    var json = false

    func run() async throws {
        let batches = try await client.context().restore(
            from: RawArguments.process.bytes(of: file), batches: batches, isCheck: dryRun)
        try BackupReport(batches: batches, file: file)
            .show(verb: dryRun ? "verified" : "restored", json: json, write: Output.resultLine)
    }
}

/// What both commands print.
private struct BackupReport {
    let batches: [BackupSummary]
    let file: String

    private var isComplete: Bool { batches.allSatisfy(\.problems.isEmpty) }
    private var jobCount: UInt64 { batches.reduce(0) { $0 + $1.counts.pending + $1.counts.ended } }

    /// Throws the exit status of a backup that is incomplete.
    func show(verb: String, json: Bool, write: (String) -> Void) throws {
        if json {
            write(document.line)
        } else {
            for batch in batches {
                let sink: String =
                    batch.sink.map { "; its delivered texts are in the sink \($0), not in the backup" } ?? ""
                write(HumanText.printable("\(batch.name): \(batch.counts.exportSummary)\(sink)"))
            }
            write(
                "\(verb) \(HumanText.count(batches.count, "batch", "batches")) with "
                    + "\(HumanText.count(jobCount, "job"))\(isComplete ? "" : ": INCOMPLETE")")
        }
        for batch in batches {
            for problem in batch.problems {
                Output.message(HumanText.printable("warning: batch \(batch.name): \(problem)"))
            }
        }
        if !isComplete { throw ExitCode(OperationError.Kind.incomplete.exitStatus) }
    }

    private var document: JSONValue {
        let entries: [JSONValue] = batches.map { batch in
            .object([
                ("name", .text(batch.name)), ("pending", .unsigned(batch.counts.pending)),
                ("done", .unsigned(batch.counts.done)), ("failed", .unsigned(batch.counts.failed)),
                ("cancelled", .unsigned(batch.counts.cancelled)), ("sink", JSONValue(batch.sink)),
                ("problems", .array(batch.problems.map { .text($0) })),
            ])
        }
        return .object([
            ("file", .text(file)), ("complete", .bool(isComplete)), ("jobs", .unsigned(jobCount)),
            ("batches", .array(entries)),
        ])
    }
}
