// Takes a parsed document into a configuration, key by key, and words every refusal.

import ClusterModel

struct ConfigurationReader {
    let path: String
    let lines: LineIndex
    var configuration: NodeConfiguration

    mutating func apply(_ document: TOMLValue) throws(ConfigurationError) {
        let tables = Set(ConfigurationKey.all.compactMap(\.table))
        for (name, value) in document.table ?? [] {
            if name == "readers" {
                try applyReaders(value)
                continue
            }
            if tables.contains(name) {
                // `name` is a key at the top and in [cluster]; no table has the name of a key.
                guard let content = value.table else {
                    throw refusal([name], "[\(name)]", "is \(Self.article(value))", "a table of keys")
                }
                for (key, value) in content {
                    try set(key, in: name, to: value)
                }
            } else if value.table != nil, !ConfigurationKey.all.contains(where: { $0.table == nil && $0.name == name })
            {
                let near = Suggestion.nearest(to: name, among: tables.sorted()).map { "did you mean [\($0)]?" }
                throw ConfigurationError(
                    path: path, line: lines.line(of: [name]), key: "[\(Suggestion.cut(name))]",
                    problem: "unknown table",
                    hint: near ?? "the tables are " + tables.union(["readers.NAME"]).sorted().joined(separator: ", "))
            } else {
                try set(name, in: nil, to: value)
            }
        }
    }

    /// - Parameter keys: those that the file may have there.
    mutating func set(
        _ name: String, in table: String?, to value: TOMLValue, among keys: [ConfigurationKey] = ConfigurationKey.all
    ) throws(ConfigurationError) {
        guard let key = keys.first(where: { $0.table == table && $0.name == name }) else {
            throw unknown(name, table: table, among: keys)
        }
        try set(key, to: value)
    }

    private mutating func set(_ key: ConfigurationKey, to value: TOMLValue) throws(ConfigurationError) {
        switch key.kind {
        case .integer(let property, let range):
            configuration[keyPath: property] = try integer(value, key, "\(range.lowerBound)...\(range.upperBound)") {
                range.contains($0)
            }
        case .integerOrZero(let property, let range):
            configuration[keyPath: property] = try integer(value, key, "0 or \(range.lowerBound)...\(range.upperBound)")
            {
                $0 == 0 || range.contains($0)
            }
        case .powerOfTwo(let property, let range):
            let expected = "a power of two, \(range.lowerBound)...\(range.upperBound)"
            configuration[keyPath: property] = try integer(value, key, expected) {
                range.contains($0) && $0.nonzeroBitCount == 1
            }
        case .option(let option): try set(option, value, key)
        case .byteCount(let property, let range):
            let expected =
                "a size such as \"256MiB\", \"\(Quantity.text(byteCount: range.lowerBound))\" to "
                + "\"\(Quantity.text(byteCount: range.upperBound))\""
            configuration[keyPath: property] = try converted(value, key, expected) { text in
                Quantity.byteCount(text).flatMap { range.contains($0) ? $0 : nil }
            }
        case .duration(let property, let range):
            let expected =
                "a duration such as \"500ms\", \"180s\" or \"2m\", \"\(Quantity.text(range.lowerBound))\" to "
                + "\"\(Quantity.text(range.upperBound))\""
            configuration[keyPath: property] = try converted(value, key, expected) { text in
                Quantity.duration(text).flatMap { range.contains($0) ? $0 : nil }
            }
        case .decimal(let property, let range):
            configuration[keyPath: property] = try decimal(value, key, range)
        case .limit(let property, let range):
            configuration[keyPath: property] =
                try value.string == nil
                ? decimal(value, key, range)
                : converted(value, key, "a number, or \"none\"") { $0 == "none" ? Double.infinity : nil }
        case .flag(let property):
            guard let flag = value.bool else { throw wrongType(value, key, "true or false") }
            configuration[keyPath: property] = flag
        case .texts(let property, let text, let limit):
            configuration[keyPath: property] = try texts(value, key, text, atMost: limit)
        case .text(let property, let text):
            configuration[keyPath: property] = try converted(value, key, text.expected) { text.accepts($0) ? $0 : nil }
        case .fields(let property, let limit): configuration[keyPath: property] = try fields(value, key, atMost: limit)
        case .choice(let names, _, let set):
            configuration = try converted(value, key, Self.alternatives(names)) { text in
                var changed: NodeConfiguration = configuration
                return set(&changed, text) ? changed : nil
            }
        }
    }

    private mutating func set(_ option: Profile.Option, _ value: TOMLValue, _ key: ConfigurationKey)
        throws(ConfigurationError)
    {
        let text: String
        switch option.kind {
        case .flag:
            guard let flag = value.bool else { throw wrongType(value, key, option.expected) }
            text = String(flag)
        case .integer(let isOptional):
            func written(_ number: Int) -> String { isOptional && number == 0 ? "" : String(number) }
            text = written(
                try integer(value, key, (isOptional ? "0 or " : "") + option.expected) { option.accepts(written($0)) })
        case .choice, .list, .text, .assignments, .lines:
            text = try converted(value, key, option.expected) { option.accepts($0) ? $0 : nil }
        }
        configuration.ocr.profile =
            (try? configuration.ocr.profile.applying([option.name: text])) ?? configuration.ocr.profile
    }

    private static func alternatives(_ names: [String]) -> String {
        let quoted = names.map { "\"\($0)\"" }
        return quoted.count == 2 ? quoted.joined(separator: " or ") : "one of " + quoted.joined(separator: ", ")
    }

    private func integer(
        _ value: TOMLValue, _ key: ConfigurationKey, _ expected: String, isAllowed: (Int) -> Bool
    ) throws(ConfigurationError) -> Int {
        guard let number = value.int else { throw wrongType(value, key, "an integer, \(expected)") }
        guard isAllowed(number) else { throw refusal(key, "is \(number)", expected) }
        return number
    }

    private func decimal(
        _ value: TOMLValue, _ key: ConfigurationKey, _ range: ClosedRange<Double>
    ) throws(ConfigurationError) -> Double {
        let expected = "\(range.lowerBound)...\(range.upperBound)"
        guard let number = value.double ?? value.int.map(Double.init) else {
            throw wrongType(value, key, "a number, \(expected)")
        }
        guard range.contains(number) else { throw refusal(key, "is \(number)", expected) }
        return number
    }

    /// The elements of an array; an error names the line of its element, and the element counted from 1.
    private func texts(
        _ value: TOMLValue, _ key: ConfigurationKey, _ kind: ConfigurationKey.Text, atMost limit: Int
    ) throws(ConfigurationError) -> [String] {
        let expected = "an array of at most \(limit) strings, each \(kind.expected)"
        guard let array = value.array else { throw wrongType(value, key, expected) }
        guard array.count <= limit else { throw refusal(key, "has \(array.count) elements", expected) }
        var texts: [String] = []
        for index in 0..<array.count {
            let element = array[index]
            guard let text = element.string, kind.accepts(text) else {
                let problem = element.string.map { "\"\(Suggestion.cut($0))\"" } ?? Self.article(element)
                throw ConfigurationError(
                    path: path, line: lines.line(of: Self.keyPath(key.table, key.name) + [LineIndex.element(index)]),
                    key: key.qualifiedName, problem: "element \(index + 1) is \(problem)", expected: kind.expected)
            }
            texts.append(text)
        }
        return texts
    }

    private func fields(
        _ value: TOMLValue, _ key: ConfigurationKey, atMost limit: Int
    ) throws(ConfigurationError) -> [String: String] {
        let expected = "a table of at most \(limit) fields with JSON values, such as { temperature = 0.2 }"
        guard let table = value.table else { throw wrongType(value, key, expected) }
        guard table.count <= limit else { throw refusal(key, "has \(table.count) fields", expected) }
        var fields: [String: String] = [:]
        for (name, value) in table {
            guard let json = value.json else {
                throw refusal(
                    Self.keyPath(key.table, key.name) + [name], key.qualifiedName,
                    "has a date, time, inf or nan in \(Suggestion.cut(name))", expected)
            }
            fields[name] = json
        }
        return fields
    }

    /// The path of a key in the TOML document: the names of its tables, then its own name.
    private static func keyPath(_ table: String?, _ name: String) -> [String] {
        (table ?? "").split(separator: ".").map(String.init) + [name]
    }

    private func converted<Value>(
        _ value: TOMLValue, _ key: ConfigurationKey, _ expected: String, _ convert: (String) -> Value?
    ) throws(ConfigurationError) -> Value {
        guard let text = value.string else { throw wrongType(value, key, expected) }
        guard let converted = convert(text) else { throw refusal(key, "is \"\(Suggestion.cut(text))\"", expected) }
        return converted
    }

    private func wrongType(
        _ value: TOMLValue, _ key: ConfigurationKey, _ expected: String
    ) -> ConfigurationError {
        refusal(key, "is \(Self.article(value))", expected)
    }

    private func refusal(_ key: ConfigurationKey, _ problem: String, _ expected: String) -> ConfigurationError {
        refusal(in: key.table, key.name, problem, expected)
    }

    func refusal(in table: String?, _ name: String, _ problem: String, _ expected: String) -> ConfigurationError {
        refusal(Self.keyPath(table, name), ConfigurationKey.qualifiedName(table: table, name), problem, expected)
    }

    func refusal(
        _ keyPath: [String], _ key: String, _ problem: String, _ expected: String
    ) -> ConfigurationError {
        ConfigurationError(
            path: path, line: lines.line(of: keyPath), key: key, problem: problem, expected: expected)
    }

    private func unknown(_ name: String, table: String?, among keys: [ConfigurationKey]) -> ConfigurationError {
        let shown = Suggestion.cut(name)
        var hint: String?
        let siblings = keys.filter { $0.table == table }.map(\.name)
        if let elsewhere = ConfigurationKey.all.first(where: { $0.name == name }) {
            hint = elsewhere.table.map { "\(name) belongs under [\($0)]" } ?? "\(name) belongs above all tables"
        } else if let near = Suggestion.nearest(to: name, among: siblings) {
            hint = "did you mean \(near)?"
        } else if let near = Suggestion.nearest(to: name, among: ConfigurationKey.all.map(\.name)),
            let key = ConfigurationKey.all.first(where: { $0.name == near })
        {
            hint = "did you mean \(key.qualifiedName)?"
        }
        return ConfigurationError(
            path: path, line: lines.line(of: Self.keyPath(table, name)),
            key: ConfigurationKey.qualifiedName(table: table, shown), problem: "unknown key",
            hint: hint ?? "cluster.conf.example explains every key")
    }

    private static func article(_ value: TOMLValue) -> String {
        switch value {
        case .members: "a table"
        case .elements: "an array"
        case .text: "a text"
        case .integer: "an integer"
        case .fraction: "a fraction"
        case .flag: "true or false"
        case .time: "a date or time"
        }
    }
}
