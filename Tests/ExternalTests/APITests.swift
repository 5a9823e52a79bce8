// The Python tests in Tests/API.

import Foundation
import Synchronization
import TestHarness
import Testing

@Suite(
    .waits,
    .enabled(if: FileManager.default.fileExists(atPath: APIModules.python), "run scripts/install-packages.sh test"))
struct APITests {
    // The cases of one test run in sequence. As one test, either group would still be running after all others had finished.

    @Test(arguments: try APIModules.names(of: .http))
    func `the HTTP API`(module: String) throws { try APIModules.run(module) }

    @Test(.systemTier)
    func `clusters and clients, part 1`() throws { try APIModules.runRemaining(of: .system) }

    @Test(.systemTier)
    func `clusters and clients, part 2`() throws { try APIModules.runRemaining(of: .system) }

    @Test(.systemTier)
    func `clusters and clients, part 3`() throws { try APIModules.runRemaining(of: .system) }

    @Test(.systemTier, arguments: try APIModules.names(of: .adaptation))
    func `adapting a model`(module: String) throws { try APIModules.run(module) }

    @Test
    func `commands on documents, part 1`() throws { try APIModules.runRemaining(of: .documents) }

    @Test
    func `commands on documents, part 2`() throws { try APIModules.runRemaining(of: .documents) }

    @Test
    func `commands on documents, part 3`() throws { try APIModules.runRemaining(of: .documents) }

    @Test(arguments: try APIModules.names(of: .accelerate))
    func `accelerate`(module: String) throws { try APIModules.runWithAccelerator(module) }
}

/// Every module belongs to exactly one of these groups, by its name.
enum APIModules {
    case http, system, adaptation, models, documents, accelerate, acceleratedPrograms

    static let python = ExternalSuite.python("test-tools")
    private static let folder = "Tests/API"
    private static let taken = Mutex<Set<String>>([])

    static func names(of group: Self) throws -> [String] {
        let prefixes: [(text: String, group: Self)] = [
            ("test_api_", .http), ("test_models_", .models), ("test_accelerate_system_", .acceleratedPrograms),
            ("test_accelerate_", .accelerate), ("test_system_adapt_", .adaptation), ("test_system_", .system),
        ]
        return try ExternalSuite.modules(in: folder).filter { name in
            group == prefixes.first { name.hasPrefix($0.text) }?.group ?? .documents
        }
    }

    /// Runs the modules of a group that no other test has taken, so that the parts of a group end together.
    static func runRemaining(of group: Self) throws {
        for module in try names(of: group) where taken.withLock({ $0.insert(module).inserted }) { try run(module) }
    }

    /// A plain `swift test` has not built the accelerator.
    static func runWithAccelerator(_ module: String) throws {
        let build: String = URL(filePath: Checkout.node).deletingLastPathComponent().path
        try ExternalSuite.run("scripts/build-accelerator.sh", build)
        try run(module)
    }

    static func run(_ module: String) throws { try ExternalSuite.unittest(python, in: folder, matching: module) }
}
