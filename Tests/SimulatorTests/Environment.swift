// Switches of the tests that come from outside.

import Foundation

enum Environment {
    /// Regenerate the traces of the scenarios instead of comparing them.
    static let updatesScenarios = ProcessInfo.processInfo.environment["UPDATE_SCENARIOS"] != nil
}
