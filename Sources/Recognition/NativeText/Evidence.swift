// How much a word counts for. All stages of this target judge words by the same values.

/// Confidences range from 0 to 100.
enum Evidence {
    /// Of a word that the PDF has, but that lacks a character or that no reading confirms.
    static let unconfirmed: Float = 50
    /// From this confidence, a reading may be a word.
    static let plausible: Float = 60
    /// From this one, it is taken for right unless it makes no sense.
    static let confident: Float = 88
    /// From this one, it stays although no dictionary has it.
    static let certain: Float = 95
    /// Letters that make a word, rather than a variable or a unit. Only longer words are rarely in a dictionary by chance.
    static let wordLength: Int = 3
}

extension Int {
    /// Whether it is more than half of a whole. Votes, letters and words all decide by this majority.
    func isMost(of whole: Int) -> Bool { self > whole / 2 }
}
