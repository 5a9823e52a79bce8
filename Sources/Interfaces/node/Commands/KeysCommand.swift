// `node keys`: exchanges the key of a running cluster without an interruption (add everywhere, use, remove).

import ArgumentParser
import ClusterModel
import OCRClient
import Operations
import Results
import Terminal
import Wire

/// `node keys`.
struct KeysCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keys", abstract: "List and rotate cluster keys without downtime.",
        discussion: """
            To rotate the key, add the new key, use it, then remove the old one. Each step applies to every member. If \
            a member is unreachable, nothing changes unless you pass --force.

            Exit status: 0 applied on every member; 1 failed; 2 not applied on some members; 3 refused, nothing \
            changed.

            Example: node keygen new.key && node keys add new.key && node keys list
            """,
        subcommands: [KeysListCommand.self, KeysAddCommand.self, KeysUseCommand.self, KeysRemoveCommand.self])
}

/// What all of them take.
struct KeysOptions: ParsableArguments {
    @OptionGroup var client: ClientOptions

    @Flag(help: "Print the result as JSON.")
    var json = false

    func run(_ action: KeyAction, force: Bool = false, verb: String?) async throws {
        let report = KeysReport(try await client.withNode { try await $0.keys(action, force: force) }, verb: verb)
        if json {
            Output.resultLine(report.json.line)
        } else {
            for line in report.lines { Output.resultLine(line) }
            for line in report.failureLines { Output.message(line) }
        }
        throw ExitCode(report.exitCode)
    }
}

struct KeysListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "Show which keys the members accept and which they send with.",
        discussion: "Example: node keys list", aliases: ["ls"])

    @OptionGroup var options: KeysOptions

    func run() async throws {
        try await options.run(.list, verb: nil)
    }
}

struct KeysAddCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Install an additional key on every member.",
        discussion: "Example: node keys add new.key")

    @Argument(help: "Key file created by `node keygen`.") var file: String
    @Flag(help: "Continue even if some members are unreachable.") var force = false
    @OptionGroup var options: KeysOptions

    func run() async throws {
        let key = try KeyFile.read(file)
        try await options.run(.add(key.bytes), force: force, verb: "accept key \(key.digest)")
    }
}

struct KeysUseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "use", abstract: "Make an installed key the one that every member sends with.",
        discussion: "Example: node keys use 5f0c21aa")

    @OptionGroup var target: KeyTarget
    @OptionGroup var options: KeysOptions

    func run() async throws {
        try await options.run(
            .use(digest: target.digest), force: target.force, verb: "send with key \(target.digest)")
    }
}

struct KeysRemoveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove", abstract: "Revoke a key on every member.",
        discussion: "Example: node keys remove 5f0c21aa")

    @OptionGroup var target: KeyTarget
    @OptionGroup var options: KeysOptions

    func run() async throws {
        try await options.run(
            .remove(digest: target.digest), force: target.force, verb: "no longer accept key \(target.digest)")
    }
}

/// The key that is meant, by its digest.
struct KeyTarget: ParsableArguments {
    @Argument(help: "Key digest as shown by `node keys list`, or a unique prefix of it.")
    var digest: String

    @Flag(help: "Continue even if some members are unreachable.") var force = false

    /// Hexadecimal digits of a digest.
    private static let digitCount = 16

    func validate() throws {
        guard (1...Self.digitCount).contains(digest.utf8.count), digest.allSatisfy({ $0.isASCII && $0.isHexDigit })
        else {
            throw ValidationError(
                "'\(digest)' is not a key digest: expected at most 16 hexadecimal digits; see `node keys list`.")
        }
    }

}

/// What the members answered about their keys.
struct KeysReport: Sendable {
    private let response: KeysResult
    /// What the members were told to do, "send with key 5f0c…"; nil when they were only asked.
    private let verb: String?

    init(_ response: KeysResult, verb: String?) {
        self.response = response
        self.verb = verb
    }

    /// 0: all members; 2: some did not (or did not answer); 3: none did.
    var exitCode: Int32 {
        if response.failures.isEmpty { return 0 }
        return verb != nil && response.changed == 0 ? 3 : 2
    }

    var json: JSONValue {
        let keys: [JSONValue] = response.keys.map { key in
            .object([
                ("digest", .text(key.digest)), ("accepted_by", .unsigned(key.acceptedBy)),
                ("used_by", .unsigned(key.usedBy)),
            ])
        }
        let failures: [JSONValue] = response.failures.map {
            .object([("node", .text($0.node)), ("reason", .text($0.reason))])
        }
        return .object([
            ("keys", .array(keys)), ("members", .unsigned(response.members)),
            ("changed", verb == nil ? .null : .unsigned(response.changed)), ("failures", .array(failures)),
        ])
    }

    /// The table, under what was done.
    var lines: [String] {
        var table = TextTable([.text("KEY"), .text("ACCEPTED BY"), .text("USED BY")])
        for key in response.keys {
            table.add([
                HumanText.printable(key.digest), "\(key.acceptedBy) of \(response.members)",
                "\(key.usedBy) of \(response.members)",
            ])
        }
        let done = verb.map { ["\(response.changed) of \(response.members) members now \($0)"] } ?? []
        return done + table.lines
    }

    var failureLines: [String] {
        response.failures.map { "\(HumanText.printable($0.node)): \(HumanText.printable($0.reason))" }
    }
}
