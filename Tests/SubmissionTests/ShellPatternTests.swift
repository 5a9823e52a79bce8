// The patterns of `--language-for`, `--include` and `--exclude`.

import TestHarness
import Testing

@testable import Submission

@Suite(.computes) struct ShellPatternTests {
    @Test(arguments: [
        ("*.png", "/a/.b.png", true), ("?a?b", "/a/b", true), ("*x*y", "/q/axbxyz", false),
        ("*/scan [1-3].png", "/a/scan 2.png", true), ("*[![:digit:]]", "/a/1", false), ("*\\*", "/a*", true),
        ("/?", "/é", false), ("/??", "/é", true),
    ])
    func `a pattern has wildcards, sets and escapes, all of bytes`(pattern: String, path: String, matches: Bool) {
        #expect(ShellPattern(bytes: Array(pattern.utf8)).matches(Array(path.utf8)) == matches)
    }
}
