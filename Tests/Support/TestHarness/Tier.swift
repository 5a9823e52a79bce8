// Which tests run, and at what size (CONTRIBUTING.md#test-tiers).

import Foundation
import Testing

/// Where a test runs. Without this trait, it is in the quick tier. `make test-long` runs all tests.
package enum Tier: SuiteTrait, TestTrait {
    case system, both

    /// Whether this is `make test-long`.
    package static let isLong: Bool = ProcessInfo.processInfo.environment["OCR_LONG"] != nil
    private static let isSystem: Bool = ProcessInfo.processInfo.environment["OCR_SYSTEM"] != nil

    package var isRecursive: Bool { true }

    /// The seeds, rounds or inputs of a test with the trait `.bothTiers`. `long` defaults to `system`.
    package static func size<Size>(_ quick: Size, system: Size, long: Size? = nil) -> Size {
        if let test = Test.current, tier(of: test) == nil {
            Issue.record("the larger size would never run: add the trait .bothTiers")
        }
        return isLong ? long ?? system : isSystem ? system : quick
    }

    /// The seeds from 1 up to `size`, without those that the quick tier has already run.
    package static func seeds(_ quick: UInt64, system: UInt64, long: UInt64) -> ClosedRange<UInt64> {
        size(1...quick, system: quick + 1...system, long: 1...long)
    }

    /// Divides the cases of a test with the trait `.bothTiers`: the first for the quick tier, and the rest for the system tier.
    package static func share<Case>(of cases: some Sequence<Case>) -> [Case] {
        size(Array(cases.prefix(1)), system: Array(cases.dropFirst()), long: Array(cases))
    }

    /// Skips a test of another tier. A suite of the system tier is skipped as a whole, before its own conditions are.
    static func select(_ test: Test) async throws {
        let tier = tier(of: test)
        guard !test.isSuite || tier == .system, !isLong, tier != .both else { return }
        try await ConditionTrait.enabled(
            if: (tier == .system) == isSystem, isSystem ? "runs in make test" : "runs in make test-system"
        ).prepare(for: test)
    }

    private static func tier(of test: Test) -> Tier? { test.traits.compactMap { $0 as? Tier }.last }
}

extension Trait where Self == Tier {
    /// For tests that need root, a browser, an emulator, a cloud mock, a download, a third-party client or several nodes.
    package static var systemTier: Self { .system }
    /// For tests that use `Tier.size`.
    package static var bothTiers: Self { .both }
}
