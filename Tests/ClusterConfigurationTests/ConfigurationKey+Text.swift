// Renders values as cluster.conf.example writes them, so that the two can be compared.

import ClusterConfiguration
import ClusterModel

extension ConfigurationKey {
    /// The value in a configuration, as it would be written in the file.
    func text(of configuration: NodeConfiguration) -> String {
        switch kind {
        case .integer(let path, _), .integerOrZero(let path, _), .powerOfTwo(let path, _):
            Self.grouped(configuration[keyPath: path])
        case .option(let option): Self.text(of: option, in: configuration.ocr.profile)
        case .byteCount(let path, _): "\"\(Quantity.text(byteCount: configuration[keyPath: path]))\""
        case .duration(let path, _): "\"\(Quantity.text(configuration[keyPath: path]))\""
        case .decimal(let path, _): "\(configuration[keyPath: path])"
        case .limit(let path, _): configuration[keyPath: path].isFinite ? "\(configuration[keyPath: path])" : "\"none\""
        case .flag(let path): configuration[keyPath: path] ? "true" : "false"
        case .text(let path, _): "\"\(configuration[keyPath: path])\""
        case .texts(let path, _, _):
            "[" + configuration[keyPath: path].map { "\"\($0)\"" }.joined(separator: ", ") + "]"
        case .fields(let path, _):
            "{" + configuration[keyPath: path].map { "\($0) = \($1)" }.sorted().joined(separator: ", ") + "}"
        case .choice(_, let text, _): "\"\(text(configuration))\""
        }
    }

    private static func text(of option: Profile.Option, in profile: Profile) -> String {
        let text: String = option.text(profile)
        switch option.kind {
        case .flag: return text
        case .integer: return text.isEmpty ? "0" : text
        case .choice, .list, .text: return "\"\(text)\""
        case .assignments, .lines:
            let escapes: [Character: String] = ["\\": "\\\\", "\"": "\\\"", "\n": "\\n"]
            return "\"" + text.map { escapes[$0] ?? String($0) }.joined() + "\""
        }
    }

    /// Digits in groups of three from a million on, as TOML allows.
    private static func grouped(_ value: Int) -> String {
        guard value >= 1_000_000 else { return String(value) }
        var groups: [String] = []
        var rest = String(value)
        while rest.count > 3 {
            groups.append(String(rest.suffix(3)))
            rest.removeLast(3)
        }
        return ([rest] + groups.reversed()).joined(separator: "_")
    }
}
