// The paragraphs of a PDF's own text are those that its author set.

import ClusterModel
import PageLayout
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct ParagraphTests {
    static let names = ["Adams", "Baker", "Clark", "Davis", "Evans", "Foster"]
    static let clauses = [
        "labourer of this parish", "son of William and Mary", "late sergeant in the county militia",
        "formerly of the Old Mill in Church Lane", "buried by the curate", "in the presence of his widow",
    ]
    var page = NativePage()

    @Test(arguments: [-3.5, -1, 1.5], Tier.seeds(4, long: 100))
    mutating func `first lines that hang or are indented begin paragraphs`(indent: Double, seed: UInt64) {
        var (random, y, expected) = (SeededGenerator(seed: seed), 5.0, [[String]]())
        for name in Self.names {
            let clauses = Self.clauses.shuffled(using: &random).prefix(Int.random(in: 3...6, using: &random))
            var lines = [""]
            for word in "\(name), John, \(clauses.joined(separator: ", ")), died 3 May 1850.".split(separator: " ") {
                let room = 60 - Int(2 * max(lines.count == 1 ? indent : -indent, 0))
                if lines[lines.count - 1].count + 1 + word.count > room { lines.append("") }
                lines[lines.count - 1] += (lines[lines.count - 1].isEmpty ? "" : " ") + word
            }
            for (row, line) in lines.enumerated() {
                page.draw(line, 5 + (row == 0 ? indent : 0), y)
                y += NativePage.pitch
            }
            expected.append(lines)
        }
        #expect(page.arranged().paragraphTexts == expected)
    }

    /// The indent and the wording of each line of an entry.
    @Test(arguments: [
        [(0.0, "@, John, labourer of Leeds."), (2, "Died 3 June 1850.")],
        [(0, "@, John"), (2, "born 3 May 1810"), (2, "died 3 June 1850")],
        [(0, "@, John"), (2, "Labourer of this parish, buried on 3 June 1850")],
        [(0, "Who was @?"), (2, "A labourer of this parish, buried in June.")],
        [(2, "John @, labourer of this parish, died in"), (0, "May 1850.")],
        [(2, "John @, of 1 Market Street, Otley; Reg."), (0, "12, Telephone 1200")],
    ])
    mutating func `no paragraph begins within an entry and ends in the next`(shape: [(Double, String)]) {
        let entries = Self.names.map { name in shape.map { $1.map { $0 == "@" ? name : String($0) }.joined() } }
        for (row, line) in entries.joined().enumerated() {
            page.draw(line, 2 + shape[row % shape.count].0, 5 + NativePage.pitch * Double(row))
        }
        // Where the indents can be read in two ways, none divides the text.
        #expect([entries, [entries.flatMap(\.self)]].contains(page.arranged().paragraphTexts))
    }

    @Test mutating func `space and a larger type set paragraphs apart`() {
        let (first, second) = (NativePage.prose("first", 3), NativePage.prose("second", 3))
        page.draw("Harbour dues", 2, 3.8, size: 1.3)
        page.draw(first, 2, 5)
        page.draw(second, 2, 9.2)
        #expect(page.arranged().paragraphTexts == [["Harbour dues"], first, second])
    }

    @Test mutating func `centred lines are one paragraph`() {
        let lines = ["Minutes of the meeting.", "Held at the harbour office in May.", "By order."]
        for (row, line) in lines.enumerated() { page.draw(line, 20 - Double(line.count) / 4, 5 + 1.2 * Double(row)) }
        #expect(page.arranged().paragraphTexts == [lines])
    }

    @Test mutating func `a drop capital begins the first line`() {
        let lines = NativePage.prose("text", 3)
        page.draw("D", 2, 7.4, size: 4)
        page.draw(lines, 4.2, 5)
        #expect(page.arranged().paragraphTexts == [["D" + lines[0]] + lines[1...]])
    }
}
