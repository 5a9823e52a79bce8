// The spellings that commands share, and the options that a command line gives more than once or in vain.

import ArgumentParser
import FoundationEssentials
import Operations
import Results

/// Options with several spellings.
enum OptionNames {
    /// A command that takes one name of a row takes all of them.
    static let synonyms: [[String]] = [
        ["--language", "-l", "--lang"], ["--format", "--outputs"], ["--output", "-o"], ["--workers", "-j", "--jobs"],
        ["--below-confidence", "--below"], ["--variable", "-c"],
    ]

    /// A name and its synonyms.
    static func all(_ name: String) -> NameSpecification {
        let others: [String] = synonyms.first { $0.contains(name) }?.filter { $0 != name } ?? []
        return NameSpecification(
            ([name] + others).map {
                $0.hasPrefix("--")
                    ? .customLong(String($0.dropFirst(2))) : .customShort($0.last ?? "-", allowingJoined: $0 == "-j")
            })
    }

    /// The same name for all spellings of an option. `--to` is the sink only for `submit`.
    static func key(_ name: String) -> String {
        name == "--sink" ? "--to" : synonyms.first { $0.contains(name) }?[0] ?? name
    }
}

/// An option as ArgumentParser describes it.
struct DeclaredOption: Decodable {
    private struct Name: Decodable { let name: String }
    private struct Command: Decodable { let arguments: [DeclaredOption] }
    private struct Dump: Decodable { let command: Command }

    private let kind: String
    private let names: [Name]?
    let isRepeating: Bool

    /// With their dashes.
    var spellings: [String] { (names ?? []).map { ($0.name.count == 1 ? "-" : "--") + $0.name } }

    /// The options of a command that take a value.
    static func all(of command: any ParsableCommand.Type) throws -> [DeclaredOption] {
        try JSONDecoder().decode(Dump.self, from: Data(command._dumpHelp().utf8)).command.arguments
            .filter { $0.kind == "option" }
    }
}

/// The values of a command line by option. ArgumentParser keeps only the last value of a single-valued option.
struct TypedOptions {
    private static let lastWins: String = " was given more than once, and only its last value is used"

    private static let drainSettings: [String] = [
        "--deadline", "--restart", "--reason", "--force", "--allow-fewer-replicas",
    ]
    /// The options that a command accepts but does not use: in one of its modes, or (nil) at all.
    static let unused: [(command: String, mode: String?, options: [String])] = [
        ("drain", "--monitor", drainSettings), ("drain", "--cancel", drainSettings),
        ("drain", "--dry-run", ["--reason"]),
        ("export", "--from", ["--server"]), ("restore", "--dry-run", ["--server"]), ("plan", nil, ["--server"]),
        ("submit", "--watch", ["--file-group"]), ("adapt", "--draft", ["--overwrite"]),
    ]

    /// By `OptionNames.key`. A flag has the argument that follows it.
    private(set) var values: [String: [String]] = [:]

    init(_ arguments: [String]) {
        let words: [String] = Array(arguments.prefix { $0 != "--" })
        for (word, next) in zip(words, words.dropFirst() + [""]) where word.hasPrefix("-") {
            let name: Substring = word.hasPrefix("--") ? word.prefix { $0 != "=" } : word.prefix(2)
            let value: String = name == word ? next : String(word.dropFirst(name.count).trimmingPrefix("="))
            values[OptionNames.key(String(name)), default: []].append(value)
            // In `-ql deu`, the value belongs to the last letter.
            if name != word, word.dropFirst().allSatisfy(\.isLetter), let last = word.last {
                values[OptionNames.key("-\(last)"), default: []].append(next)
            }
        }
    }

    /// The languages that a later one replaces.
    var replacedLanguages: [String] { values["--language"]?.filter { $0 != values["--language"]?.last } ?? [] }

    /// A warning for each option that a command does not use.
    func unusedWarnings(for command: String) -> [String] {
        Self.unused.filter { $0.command == command && $0.mode.map(values.keys.contains) != false }.flatMap { row in
            row.options.filter(values.keys.contains).map { "\($0) has no effect with \(row.mode ?? command)" }
        }
    }

    /// A warning for each option of a command that loses a value.
    func warnings(for command: any ParsableCommand.Type) throws -> [String] {
        let repeated: [String: [String]] = values.filter { Set($0.value).count > 1 }
        let opposed: [String] = values.keys.filter { values["--no" + $0.dropFirst()] != nil }.sorted().map {
            $0 + Self.lastWins
        }
        let variables: [String] = VariableAssignments.warnings(about: values["--variable"] ?? [])
        // Describing a command takes as long as starting the program.
        guard !repeated.isEmpty else { return opposed + variables }
        return try opposed + variables
            + DeclaredOption.all(of: command).filter { !$0.isRepeating }.compactMap { option in
                guard let name = option.spellings.first, let given = repeated[OptionNames.key(name)] else { return nil }
                let advice: String =
                    "; for several languages, write -l " + HumanText.printable(given.joined(separator: "+"))
                return name + Self.lastWins + (name == "--language" ? advice : "")
            }
    }
}
