// One matcher for `--language-for` and `relabel --match`; a pattern means in each what it always meant there.

import ClusterModel
import Glibc
import TestHarness
import Testing

@Suite("A pattern for paths", .computes)
struct PathPatternTests {
    private func matches(_ pattern: String, _ text: String, _ brackets: PathPattern.Brackets) -> Bool {
        PathPattern(Array(pattern.utf8), brackets: brackets).matches(Array(text.utf8))
    }

    @Test(
        "has stars and question marks, whatever a bracket is",
        arguments: [
            ("*", "/a/b", true), ("/a/*", "/a/b", true), ("/b/*", "/a/b", false), ("*b", "/a/b", true),
            ("?a?b", "/a/b", true), ("", "/a", false), ("", "", true), ("*x*y*", "/q/axbxyz", true),
            ("*x*y", "/q/axbxyz", false), ("a*", "a", true), ("a?", "a", false),
        ])
    func both(pattern: String, text: String, matches: Bool) {
        #expect(self.matches(pattern, text, .literal) == matches)
        #expect(self.matches(pattern, text, .sets) == matches)
    }

    @Test(
        "of `relabel` has brackets and backslashes that are themselves",
        arguments: [
            ("*/scan [1].png", "/a/scan [1].png", true), ("*/scan [1].png", "/a/scan 1.png", false),
            ("*\\*", "/a\\b", true), ("*\\*", "/a*", false), ("[", "[", true),
        ])
    func literal(pattern: String, text: String, matches: Bool) {
        #expect(self.matches(pattern, text, .literal) == matches)
    }

    @Test("of `--language-for` fits what the system's fnmatch says")
    func system() {
        let parts = [
            "*", "?", "a", "b", "/", "-", "1", "]", "[", "[ab]", "[!a]", "[^b]", "[a-c]", "[c-a]", "[]a]", "[!]]",
            "[a-]", "[a\\]b]", "[[]", "[[:alpha:]]", "[[:digit:]x]", "[![:punct:]]", "[[.a.]]", "[[=b=]c]", "\\*",
            "\\a", "\\", "[a", "é",
        ]
        let bytes = Array("ab/-1][*!\\zé".utf8)
        var generator = SeededGenerator(seed: 17)
        var fitting = 0
        for _ in 0..<50_000 {
            let pattern = (0..<Int.random(in: 0...4, using: &generator))
                .map { _ in parts.randomElement(using: &generator) ?? "" }.joined()
            let text = (0..<Int.random(in: 0...4, using: &generator))
                .map { _ in bytes.randomElement(using: &generator) ?? 0 }
            let expected =
                pattern.withCString { pattern in
                    (text + [0]).withUnsafeBytes { fnmatch(pattern, $0.bindMemory(to: CChar.self).baseAddress!, 0) }
                } == 0
            fitting += expected ? 1 : 0
            #expect(
                PathPattern(Array(pattern.utf8), brackets: .sets).matches(text) == expected, "\(pattern) \(text)")
        }
        #expect(fitting > 1_000)
    }

    @Test(
        "knows the sets that have names",
        arguments: [
            "alnum", "alpha", "blank", "cntrl", "digit", "graph", "lower", "print", "punct", "space", "upper", "xdigit",
        ])
    func named(name: String) {
        let set = "[[:\(name):]]"
        for byte in UInt8(1)...255 {
            let expected = set.withCString { set in
                [byte, 0].withUnsafeBytes { fnmatch(set, $0.bindMemory(to: CChar.self).baseAddress!, 0) }
            }
            #expect(PathPattern(Array(set.utf8), brackets: .sets).matches([byte]) == (expected == 0), "\(byte)")
        }
    }
}
