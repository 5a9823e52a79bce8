// Which tests run, and at what size (CONTRIBUTING.md#test-tiers).

import Foundation
import Testing

/// Where a test runs. Without this trait, it is in the quick tier. `make test-long` runs all tests.
package enum Tier: SuiteTrait, TestTrait {
    case system, both, long

    /// Whether this is `make test-long`.
    package static let isLong: Bool = ProcessInfo.processInfo.environment["OCR_LONG"] != nil
    private static let isSystem: Bool = ProcessInfo.processInfo.environment["OCR_SYSTEM"] != nil

    package var isRecursive: Bool { true }

    /// The seeds from 1 up to `count`, or up to `long` in `make test-long`.
    package static func seeds(_ count: UInt64, long: UInt64) -> ClosedRange<UInt64> { 1...(isLong ? long : count) }

    /// Divides the cases of a test with the trait `.bothTiers`: the first for the quick tier, and the rest for the system tier.
    package static func share<Case>(of cases: some Sequence<Case>) -> [Case] {
        isLong ? Array(cases) : isSystem ? Array(cases.dropFirst()) : Array(cases.prefix(1))
    }

    /// Skips a test of another tier. A suite with a tier is skipped as a whole, before its own conditions are.
    static func select(_ test: Test) async throws {
        let tier = tier(of: test)
        guard !test.isSuite || tier != nil, !isLong, tier != .both else { return }
        let target = tier == .long ? "test-long" : isSystem ? "test" : "test-system"
        try await ConditionTrait.enabled(if: tier == (isSystem ? .system : nil), "runs in make \(target)").prepare(
            for: test)
    }

    private static func tier(of test: Test) -> Tier? { test.traits.compactMap { $0 as? Tier }.last }
}

extension Trait where Self == Tier {
    /// For tests that need root, a browser, an emulator, a cloud mock, a download, a third-party client or several nodes.
    package static var systemTier: Self { .system }
    /// For tests that use `Tier.share`.
    package static var bothTiers: Self { .both }
    /// For tests that repeat what another one checks, with more pages, more nodes or another tool.
    package static var longTier: Self { .long }
}
