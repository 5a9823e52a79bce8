// The environment of the nodes and commands that tests start.

import Foundation

/// Keeps the settings of whoever runs the tests away from the nodes under test.
package enum TestEnvironment {
    /// Selects the cloud whose metadata service a node asks.
    package static let cloudProvider = "NODE_CLOUD_PROVIDER"

    /// This process's environment, isolated.
    package static let inherited = isolated(ProcessInfo.processInfo.environment)

    /// Removes AWS credentials and node settings, and turns off cloud detection. The default quality level is
    /// plain, which is the fastest and gives Tesseract's text.
    package static func isolated(_ environment: [String: String]) -> [String: String] {
        var kept = environment.filter { !$0.key.hasPrefix("AWS_") && !$0.key.hasPrefix("NODE_") }
        (kept[cloudProvider], kept["NODE_QUALITY"]) = ("none", "plain")
        return kept
    }
}
