// The matcher of `relabel --match`.

import ClusterModel
import TestHarness
import Testing

@Suite("A pattern for paths", .computes)
struct PathPatternTests {
    private func matches(_ pattern: String, _ text: String) -> Bool {
        PathPattern(Array(pattern.utf8)).matches(Array(text.utf8))
    }

    @Test(
        "has stars and question marks",
        arguments: [
            ("*", "/a/b", true), ("/a/*", "/a/b", true), ("/b/*", "/a/b", false), ("*b", "/a/b", true),
            ("?a?b", "/a/b", true), ("", "/a", false), ("", "", true), ("*x*y*", "/q/axbxyz", true),
            ("*x*y", "/q/axbxyz", false), ("a*", "a", true), ("a?", "a", false),
        ])
    func wildcards(pattern: String, text: String, matches: Bool) {
        #expect(self.matches(pattern, text) == matches)
    }

    @Test(
        "of `relabel` has brackets and backslashes that are themselves",
        arguments: [
            ("*/scan [1].png", "/a/scan [1].png", true), ("*/scan [1].png", "/a/scan 1.png", false),
            ("*\\*", "/a\\b", true), ("*\\*", "/a*", false), ("[", "[", true),
        ])
    func literal(pattern: String, text: String, matches: Bool) {
        #expect(self.matches(pattern, text) == matches)
    }
}
