import TestHarness
import Testing

@testable import SearchWords

@Suite(.computes) struct DaitchMokotoffTests {
    /// Apache Commons Codec gives the same codes.
    @Test(arguments: [
        ("schwarz", "474000 479400"), ("shvarts", "479400"), ("szwarc", "479400 479500"), ("auerbach", "097400 097500"),
        ("moskowitz", "645740"), ("jackson", "145460 154600 445460 454600"), ("kleinman", "586660"),
        ("topf", "370000"), ("halberstadt", "587433 587943"), ("шварц", ""), ("a4", ""),
    ])
    func `a name has a code for each of its pronunciations`(name: String, expected: String) {
        let codes: [String] = DaitchMokotoff.codes(of: Array(name.utf8)).map { String(decoding: $0, as: UTF8.self) }
        #expect(codes.sorted().joined(separator: " ") == expected)
    }
}
