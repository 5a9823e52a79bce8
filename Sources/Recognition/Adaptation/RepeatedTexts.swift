// Finds pages that repeat earlier ones, such as a master and its access copy, whose pixels and readings differ slightly.

/// The texts of the pages so far.
package struct RepeatedTexts {
    /// Texts are compared by their substrings of this length.
    private static let shingleLength: Int = 8
    /// The share of them that a copy has. Two readings of one page have different errors.
    private static let copyShare: (usual: Double, alone: Double) = (0.8, 0.6)

    private var owners: [ArraySlice<UInt32>: [Int]] = [:]
    private var count: Int = 0

    package init() {}

    /// Adds a text and returns true, unless it is mostly contained in an earlier one.
    ///
    /// - Parameter isOnlyEvidence: whether it is a reading of a page that has no transcription.
    package mutating func insert(_ text: String, isOnlyEvidence: Bool) -> Bool {
        let symbols = ReferenceText.symbols(of: text)
        let starts = 0...max(0, symbols.count - Self.shingleLength)
        let shingles = Set(starts.map { symbols[$0...].prefix(Self.shingleLength) })
        let shared = Dictionary(shingles.flatMap { owners[$0] ?? [] }.map { ($0, 1) }, uniquingKeysWith: +)
        let share = isOnlyEvidence ? Self.copyShare.alone : Self.copyShare.usual
        guard Double(shared.values.max() ?? 0) < share * Double(shingles.count) else { return false }
        for shingle in shingles { owners[shingle, default: []].append(count) }
        count += 1
        return true
    }
}
