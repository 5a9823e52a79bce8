// The one way in which a configuration is refused.

/// A configuration file that cannot be used: what is wrong, where, and what to do. Nothing has been changed.
package struct ConfigurationError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The file as it was named.
    package let path: String
    /// Counted from 1; nil where the whole file is meant.
    package var line: Int?
    /// "[limits] max_pixels", nil where no key is meant.
    package var key: String?
    /// What is wrong.
    package let problem: String
    /// What would be right; empty where there is nothing to say.
    package var expected: String = ""
    /// What to do next.
    package var hint: String = "cluster.conf.example explains every key"

    /// "cluster.conf:12: [limits] max_pixels: is 0; expected …".
    package var message: String {
        path + (line.map { ":\($0)" } ?? "") + ": " + (key.map { "\($0): " } ?? "") + problem
            + (expected.isEmpty ? "" : "; expected \(expected)")
    }

    package var description: String { hint.isEmpty ? message : "\(message)\n  hint: \(hint)" }
}
