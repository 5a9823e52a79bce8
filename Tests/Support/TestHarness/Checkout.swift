// Where tests find programs and data.

import Foundation

/// The checkout from which the tests were built.
package enum Checkout {
    /// Its absolute path.
    package static let root: String = URL(filePath: #filePath + "/../../../..").standardized.path

    /// The node binary that NODE_UNDER_TEST names, or else the one that was built with the tests.
    package static let node: String = ProcessInfo.processInfo.environment["NODE_UNDER_TEST"] ?? product("node")

    /// The path of a program that was built with the tests.
    package static func product(_ name: String) -> String {
        URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent().path + "/" + name
    }

    /// The folder of real files that a variable names, or nil if it is not set (Tests/Fixtures/README.md#optional-real-data).
    package static func corpus(_ variable: String) -> String? {
        guard let path = ProcessInfo.processInfo.environment[variable], !path.isEmpty else { return nil }
        return URL(fileURLWithPath: path).standardizedFileURL.path
    }
}
