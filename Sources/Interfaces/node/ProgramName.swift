// What the program is called. Node.js has a `node`, too: on machines with it this one is `ocr-node`, and says so.

import ArgumentParser
import ClusterModel
import OCRClient
import Operations

/// The name by which this process was started.
enum ProgramName {
    private static let usual = "node"
    static let other = "ocr-node"

    /// `ocr-node` where the program was called so, else `node`.
    static let current = name(of: CommandLine.arguments.first ?? usual)

    static func name(of path: String) -> String {
        path.split(separator: "/").last.map(String.init) == other ? other : usual
    }

    /// A text for people in which commands are written as they have to be typed here.
    static func spelled(_ text: String) -> String {
        current == usual ? text : spelled(text, as: current, commands: commands)
    }

    private static let commands = Set(RootCommand.configuration.subcommands.compactMap { $0.configuration.commandName })
        .union(["--help", "--version"])

    /// The command that a mistyped first argument may mean.
    static func command(resembling word: String) -> String? {
        commands.contains(word) ? nil : Suggestion.nearest(to: word, among: commands.sorted())
    }

    /// Replaces "node COMMAND" where it begins a piece of code, a hint or an example, and leaves "the node waits".
    static func spelled(_ text: String, as name: String, commands: Set<String>) -> String {
        text.replacing(#/(?<before>^|\n *|[`(]|: |; |&& |→ )node(?<gap> |\n +)(?<command>[a-z-]+)/#) { match in
            guard commands.contains(String(match.output.command)) else { return String(match.output.0) }
            return "\(match.output.before)\(name)\(match.output.gap)\(match.output.command)"
        }
    }
}

extension RootCommand {
    /// Warns about unused options and replaced values. Those must still be valid, as ArgumentParser requires of numbers.
    private static func checkRepeatedOptions(of command: any ParsableCommand.Type) async throws {
        let typed = TypedOptions(Array(CommandLine.arguments.dropFirst()))
        for warning in try typed.warnings(for: command) + typed.unusedWarnings(for: command._commandName) {
            Output.show(.warning(warning))
        }
        for language in typed.replacedLanguages {
            let client = try ClientOptions.parse(typed.values["--config"]?.map { "--config=" + $0 } ?? [])
            guard await client.context().knows(language: language) else {
                throw ValidationError("'\(language)' is neither a language nor an installed model.")
            }
        }
    }

    /// ArgumentParser reads `-batch` as five flags, so its `h` would print the help and exit with status 0.
    private static func parseCommandLine() async throws -> any ParsableCommand {
        var arguments: [String] = Array(CommandLine.arguments.dropFirst())
        let isSearch: Bool = arguments.first == SearchCommand.configuration.commandName
        // A query of several words is no option, even if it starts with an exclusion.
        if isSearch { arguments = arguments.map { hasOneDash($0) && $0.contains(" ") ? " " + $0 : $0 } }
        let words: ArraySlice<String> = arguments.prefix { $0 != "--" }
        let wantsHelp: Bool = words.contains(where: ["-h", "-help", "--help"].contains)
        let dashed: [String] = wantsHelp ? [] : words.filter(hasOneDash)
        if isSearch, let word = dashed.first {
            throw ValidationError("Unknown option '\(word)'. To exclude a word, quote the whole query.")
        }
        let command = try await asyncParseAsRoot(arguments)
        if type(of: command).configuration.commandName == "help", let word = dashed.first(where: { $0.contains("h") }) {
            throw ValidationError("Unknown option '\(word)'. Long options start with two dashes.")
        }
        return command
    }

    private static func hasOneDash(_ word: String) -> Bool { word.count > 1 && word.prefix { $0 == "-" }.count == 1 }

    /// Runs what the command line asks for; help and errors have the program's present name.
    static func runNamed() async {
        do {
            var command = try await parseCommandLine()
            try await checkRepeatedOptions(of: type(of: command))
            if var command = command as? any AsyncParsableCommand {
                try await runCommand(&command)
            } else {
                try command.run()
            }
        } catch {
            let text = fullMessage(for: error)
            let code = exitCode(for: error)
            if code == .validationFailure,
                let meant = CommandLine.arguments.dropFirst().first.flatMap(ProgramName.command(resembling:))
            {
                Output.message("\(text)\n  Did you mean '\(ProgramName.current) \(meant)'?")
                exit(withError: code)
            }
            guard !text.isEmpty, ProgramName.current == ProgramName.other else { exit(withError: error) }
            if code.isSuccess { Output.resultLine(ProgramName.spelled(text)) } else { Output.message(text) }
            exit(withError: code)
        }
    }
}
