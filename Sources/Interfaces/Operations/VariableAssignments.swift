// Mistakes in Tesseract variables, for commands and requests alike.

/// Assignments of the form `NAME=VALUE`.
package enum VariableAssignments {
    /// A warning for each variable that is set twice, and for each assignment that has become part of another's value.
    package static func warnings(about assignments: [String]) -> [String] {
        Dictionary(grouping: Set(assignments)) { $0.prefix { $0 != "=" } }.compactMap { name, own in
            if own.count > 1 { return "the variable \(name) was given more than once, and only its last value is used" }
            return own[0].firstMatch(of: /[^a-z0-9_]([a-z]+_[a-z0-9_]+)=/).map {
                "\($0.1) is part of the value of \(name); give each variable its own -c, or its own line in a request"
            }
        }.sorted()
    }
}
