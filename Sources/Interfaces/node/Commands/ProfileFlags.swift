// A flag for each row of `Profile.options`.
//
// ArgumentParser finds a command's flags by reflection and fills them by decoding. This type does both by hand, so that its
// flags come from the table.

import ArgumentParser
import ClusterModel
import SystemSupport

/// Which options a command has no flag for.
protocol FlagScope {
    static var omitted: Set<String> { get }
}

/// `submit`.
enum AllFlags: FlagScope { static let omitted: Set<String> = [] }

/// `run` and `redo`, whose outputs follow from elsewhere.
enum PageFlags: FlagScope { static let omitted: Set<String> = ["outputs"] }

/// `plan`, which tries both sets of models.
enum PlanFlags: FlagScope { static let omitted: Set<String> = ["outputs", "models"] }

/// The recognition options of a command line.
struct ProfileFlags<Scope: FlagScope>: ParsableArguments, CustomReflectable {
    private struct Key: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    /// What was given, by the names of `Profile.options`.
    private(set) var asked: [String: String] = [:]

    /// The files of the options that are lists, by the same names.
    private var files: [String: String] = [:]

    private static var options: [Profile.Option] { Profile.options.filter { !Scope.omitted.contains($0.name) } }

    init() {}

    init(from decoder: any Decoder) throws {
        let values = try decoder.container(keyedBy: Key.self)
        for option in Self.options {
            let key = Key(stringValue: option.name)
            switch option.kind {
            case .flag:
                asked[option.name] = try values.decode(Flag<Bool?>.self, forKey: key).wrappedValue.map { String($0) }
            case .integer:
                asked[option.name] = try values.decode(Option<UInt32?>.self, forKey: key).wrappedValue.map {
                    String($0)
                }
            case .choice, .text: asked[option.name] = try values.decode(Option<String?>.self, forKey: key).wrappedValue
            case .list:
                let given: [String] = try values.decode(Option<[String]>.self, forKey: key).wrappedValue
                let items: [Substring] = given.flatMap { $0.split(separator: ",") }.map { $0 == "txt" ? "text" : $0 }
                asked[option.name] = items.isEmpty ? nil : items.joined(separator: ",")
            case .assignments:
                let given: [String] = try values.decode(Option<[String]>.self, forKey: key).wrappedValue
                asked[option.name] = given.isEmpty ? nil : given.joined(separator: "\n")
            case .lines: files[option.name] = try values.decode(Option<String?>.self, forKey: key).wrappedValue
            }
        }
        for (name, path) in files {
            let bytes: [UInt8]? = try? Files.read(path, upTo: WordList.byteLimit + 1)
            asked[name] = bytes.flatMap { String(validating: $0, as: UTF8.self) }
        }
    }

    var customMirror: Mirror { Mirror(self, children: Self.options.map { ("_" + $0.name, Self.argument($0)) }) }

    /// Numbers and lists are left to the node, which refuses them with exit status 3.
    func validate() throws {
        for option in Self.options {
            if let path = files[option.name], asked[option.name] == nil {
                throw ValidationError("--\(option.flag): \(path) cannot be read, or is not \(option.expected).")
            }
            guard let value = asked[option.name], !option.accepts(value) else { continue }
            switch option.kind {
            case .choice, .text, .assignments, .lines:
                throw ValidationError("--\(option.flag): \(option.refusal(value)).")
            case .flag, .integer, .list: break
            }
        }
    }

    private static func argument(_ option: Profile.Option) -> Any {
        let name: NameSpecification = OptionNames.all("--" + option.flag)
        func help(_ value: String?) -> ArgumentHelp { ArgumentHelp(option.help, valueName: value) }
        return switch option.kind {
        case .flag: Flag<Bool?>(name: name, inversion: .prefixedNo, help: help(nil))
        case .integer: Option<UInt32?>(name: name, help: help("n"))
        case .choice: Option<String?>(name: name, help: help(option.name))
        case .list: Option<[String]>(wrappedValue: [], name: name, parsing: .singleValue, help: help("text,…"))
        case .text: Option<String?>(name: name, help: help("name"))
        case .lines: Option<String?>(name: name, help: help("file"))
        case .assignments:
            Option<[String]>(wrappedValue: [], name: name, parsing: .singleValue, help: help("name=value"))
        }
    }
}
