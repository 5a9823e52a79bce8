// Tokens that stand beside the words of a text, at the same positions, so that phrases and NEAR work with them too.
//
// Each begins with a control character, which no word and no typed query has. So only `~` and a name search find them.

/// Tells the tokenizer of a connection what to add to the words of the next text.
package final class ExtraTokens {
    /// Begins the token of an uncertain word or an alternative, which the vocabulary has too.
    package static let uncertainMark: UInt8 = 1
    /// Is once in each text that has words without a confidence.
    static let unmeasured: [UInt8] = [3]
    /// The query for those texts.
    package static let unmeasuredPattern: String =
        "\"" + String(decoding: WordTokenizer.synonyms([unmeasured]), as: UTF8.self) + "\""

    var source: ((FoundWord) -> [[UInt8]])?

    package init() {}

    static func uncertain(_ form: some Sequence<UInt8>, _ grade: Misreading.Grade) -> [UInt8] {
        [uncertainMark] + form + [grade.byte]
    }

    static func sound(_ code: [UInt8]) -> [UInt8] { [2] + code }

    /// Of a word that was accepted in place of the near word with this index in the query.
    package static func accepted(_ index: Int) -> [UInt8] { [4] + String(index).utf8 }
}
