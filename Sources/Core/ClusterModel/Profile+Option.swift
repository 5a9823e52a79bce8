// The definition of one recognition option: its type, its help, and how its value is parsed from and formatted as text.

extension Profile {
    /// One row of `Profile.options`.
    package struct Option: Sendable {
        /// What a front end needs to know to parse and show a value.
        package enum Kind: Hashable, Sendable {
            case flag
            /// An optional one is empty text for "not set".
            case integer(isOptional: Bool)
            case choice([String])
            /// Several names, separated by commas.
            case list
            /// Empty for none.
            case text
            /// Lines of NAME=VALUE; on a command line each is a flag of its own.
            case assignments
            /// Lines; a command line names a file that has them.
            case lines
        }

        private typealias Property<Value> = any WritableKeyPath<Profile, Value> & Sendable

        /// The key in JSON, cluster.conf, the ledger and messages.
        package let name: String
        /// The command-line flag, without dashes.
        package let flag: String
        package let kind: Kind
        /// One sentence for help and the reference.
        package let help: String
        /// The valid values, for messages.
        package let expected: String
        /// Its value in a profile.
        package let text: @Sendable (Profile) -> String
        /// Its default value.
        let standardText: String
        /// What messages call it.
        private let noun: String
        private let setter: @Sendable (inout Profile, String) -> Bool

        private init<Value>(
            _ name: String, flag: String? = nil, _ path: Property<Value>, _ kind: Kind, noun: String? = nil,
            expected: String, help: String,
            text: @escaping @Sendable (Value) -> String, value: @escaping @Sendable (String) -> Value?
        ) {
            self.name = name
            self.flag = flag ?? String(name.map { $0 == "_" ? "-" : $0 })
            self.kind = kind
            self.noun = noun ?? name
            self.expected = expected
            self.help = help
            self.text = { text($0[keyPath: path]) }
            standardText = text(Profile.standard[keyPath: path])
            setter = { profile, text in
                guard let value = value(text) else { return false }
                profile[keyPath: path] = value
                return true
            }
        }

        init(_ name: String, _ path: any WritableKeyPath<Profile, Bool> & Sendable, help: String) {
            self.init(
                name, path, .flag, expected: "true or false", help: help, text: { String($0) }, value: { Bool($0) })
        }

        /// - Parameter synonyms: further numbers, each with the allowed one that it stands for.
        init(
            _ name: String, _ path: any WritableKeyPath<Profile, Int> & Sendable, allowed: Set<Int>,
            synonyms: [Int: Int] = [:], expected: String, help: String
        ) {
            self.init(
                name, path, .integer(isOptional: false), expected: expected, help: help, text: { String($0) },
                value: { Int($0).flatMap { allowed.contains($0) ? $0 : synonyms[$0] } })
        }

        init(
            _ name: String, _ path: any WritableKeyPath<Profile, Int?> & Sendable, allowed: Set<Int>, expected: String,
            help: String
        ) {
            self.init(
                name, path, .integer(isOptional: true), expected: expected, help: help,
                text: { $0.map { String($0) } ?? "" },
                value: { text -> Int?? in
                    text.isEmpty ? .some(nil) : Int(text).flatMap { allowed.contains($0) ? .some($0) : nil }
                })
        }

        init<Choice: CaseIterable & RawRepresentable<String> & Sendable>(
            _ name: String, flag: String? = nil, _ path: any WritableKeyPath<Profile, Choice> & Sendable, noun: String,
            help: String
        ) {
            let names: [String] = Choice.allCases.map(\.rawValue)
            self.init(
                name, flag: flag, path, .choice(names), noun: noun, expected: "one of " + names.joined(separator: ", "),
                help: help,
                text: { $0.rawValue }, value: { Choice(rawValue: $0) })
        }

        init(_ name: String, _ path: any WritableKeyPath<Profile, [Output]> & Sendable, help: String) {
            self.init(
                name, path, .list, noun: "output",
                expected: "one of " + Output.allCases.map(\.rawValue).joined(separator: ", "), help: help,
                text: { $0.map(\.rawValue).joined(separator: ",") },
                value: { text in
                    // Markdown is made on delivery, from the text and its hOCR.
                    let names: [String] = text.split(separator: ",").map(String.init)
                    let stored: [String] = names.filter { $0 != "markdown" && $0 != "md" }
                    return Output.all(named: stored == names || names.contains("hocr") ? stored : stored + ["hocr"])
                })
        }

        init(
            _ name: String, _ path: any WritableKeyPath<Profile, String?> & Sendable,
            isValid: @escaping @Sendable (String) -> Bool,
            expected: String, help: String
        ) {
            self.init(
                name, path, .text, expected: expected, help: help, text: { $0 ?? "" },
                value: { text -> String?? in text.isEmpty ? .some(nil) : isValid(text) ? .some(text) : nil })
        }

        init(
            _ name: String, flag: String? = nil, _ path: any WritableKeyPath<Profile, String> & Sendable, _ kind: Kind,
            expected: String, help: String, value: @escaping @Sendable (String) -> String?
        ) {
            self.init(name, flag: flag, path, kind, expected: expected, help: help, text: { $0 }, value: value)
        }

        init(_ name: String, names path: any WritableKeyPath<Profile, [String]> & Sendable) {
            self.init(
                name, path, .list, expected: "names of models", help: "", text: { $0.joined(separator: ",") },
                value: { text in
                    let names: [String] = text.split(separator: ",").map(String.init)
                    return names.allSatisfy { LanguageSpecification.names(in: $0)?.count == 1 } ? names : nil
                })
        }

        /// Sets what `text` gave. Returns false, and changes nothing, for an invalid value.
        package func set(_ profile: inout Profile, _ text: String) -> Bool { setter(&profile, text) }

        /// Whether the text is a valid value.
        package func accepts(_ text: String) -> Bool {
            var profile: Profile = .standard
            return set(&profile, text)
        }

        /// The error for an invalid value.
        package func refusal(_ text: String) -> OperationError {
            switch kind {
            case .choice: .refused("\(name)-unknown", "unknown \(noun) '\(text)'", hint: "expected \(expected)")
            case .list:
                .refused(
                    "\(noun)-unknown",
                    "unknown \(noun) '\(text.split(separator: ",").first { !accepts(String($0)) } ?? "")'",
                    hint: "expected \(expected)")
            case .assignments:
                .refused(
                    name,
                    "'\(Suggestion.cut(String(text.split(separator: "\n").first { !accepts(String($0)) } ?? "…")))' "
                        + "cannot be set", hint: "use \(expected)")
            case .lines: .refused(name, "the list of \(name) cannot be used", hint: "use \(expected)")
            case .flag, .integer, .text: .refused(name, "\(text) is not a valid \(noun)", hint: "use \(expected)")
            }
        }
    }
}
