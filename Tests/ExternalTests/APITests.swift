// The Python tests in Tests/API.

import Foundation
import TestHarness
import Testing

@Suite(
    .waits,
    .enabled(if: FileManager.default.fileExists(atPath: APIModules.python), "run scripts/install-packages.sh test"))
struct APITests {
    @Test(arguments: try APIModules.names(of: .http))
    func `the HTTP API`(module: String) throws { try APIModules.run(module) }

    @Test(arguments: try APIModules.names(of: .documents))
    func `commands on documents`(module: String) throws { try APIModules.run(module) }
}

/// Every module belongs to exactly one of these groups, by its name.
enum APIModules {
    case http, models, documents

    static let python = ExternalSuite.python("test-tools")
    private static let folder = "Tests/API"

    static func names(of group: Self) throws -> [String] {
        try ExternalSuite.modules(in: folder).filter {
            group == ($0.hasPrefix("test_api_") ? .http : $0.hasPrefix("test_models_") ? .models : .documents)
        }
    }

    static func run(_ module: String) throws { try ExternalSuite.unittest(python, in: folder, matching: module) }
}
