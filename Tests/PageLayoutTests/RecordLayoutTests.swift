import ClusterModel
import PageLayout
import TestHarness
import Testing

/// A page from typed rows with "|" between the cells, read column by column. The seed varies its sizes and spacing.
private struct TypedPage {
    var lines: [LayoutLine] = []
    private let isRightToLeft: Bool

    init(_ rows: [String], seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        isRightToLeft = seed % 3 == 0
        let unit = Double.random(in: 6...30, using: &random)
        let (pitch, gap) = (unit * .random(in: 2.2...4, using: &random), Double.random(in: 2...12, using: &random))
        let cells = rows.map { $0.split(separator: "|", omittingEmptySubsequences: false) }
        var left = 0.0
        for column in 0..<(cells.map(\.count).max() ?? 0) {
            let texts = cells.map { $0.dropFirst(column).first ?? "" }
            for (row, text) in texts.enumerated() where !text.isEmpty {
                var (x, words) = (left, [LayoutLine.Word]())
                let y = Double(row) * pitch + unit * .random(in: -0.1...0.1, using: &random)
                for word in text.split(separator: " ") {
                    var box = PageBox(left: x, top: y - 1.6 * unit, right: x + unit * Double(word.count), bottom: y)
                    x = box.right + unit
                    if isRightToLeft { (box.left, box.right) = (-box.right, -box.left) }
                    words.append(LayoutLine.Word(box: box, text: String(word)))
                }
                lines.append(LayoutLine(words: words))
            }
            left += unit * (Double(texts.map(\.count).max() ?? 0) + gap)
        }
    }

    var layout: RecordLayout {
        RecordLayout(LinePart.whole(lines), of: lines, isRightToLeft: isRightToLeft, findsTables: true)
    }

    var words: [String] { layout.parts.flatMap { lines[$0.line].words[$0.words].map(\.text) } }
    var isUnchanged: Bool { layout.parts == LinePart.whole(lines) }
}

@Suite(.computes) struct RecordLayoutTests {
    static let seeds = Tier.seeds(6, system: 12, long: 200)
    static let grooms = ["Tom Reed", "Carl Dean", "Will Moss", "Adam Hart", "Sam Fox", "Ben Lowe"].map {
        $0 + " of York"
    }
    static let brides = ["Mary Cole", "Ann Webb", "Rose Kent", "Jane Page", "Eve Ash", "Ida Lee"].map {
        $0 + " of Bath"
    }
    static let prose = [
        "The parish kept its first register in", "a wooden chest where damp and the mice", "destroyed most of it.",
    ]

    private func words(_ rows: [String]) -> [String] {
        rows.flatMap { $0.split { " |".contains($0) }.map(String.init) }
    }

    @Test(arguments: seeds, [1, 2])
    func `a register becomes a table, also if dates are not repeated`(seed: UInt64, step: Int) {
        let rows = (0..<12).map {
            "\($0 % step == 0 ? "\($0 + 1) May 1801" : "")|\(Self.grooms[$0 % 6])|\(Self.brides[$0 % 5])"
        }
        let page = TypedPage(rows, seed: seed)
        #expect(page.words == words(rows) && !page.layout.isAmbiguous)
        #expect(page.layout.parts.suffix(2).map { [$0.record?.row, $0.record?.column] } == [[11, 1], [11, 2]])
    }

    @Test(arguments: seeds)
    func `a date of two lines precedes its entry`(seed: UInt64) {
        let dates = (1...4).map { ["\($0) May", "181\($0)", ""] }
        let page = TypedPage(dates.flatMap { zip($0, Self.prose).map { "\($0)|\($1)" } + [""] }, seed: seed)
        #expect(page.words == words(dates.flatMap { $0 + Self.prose }))
    }

    @Test(arguments: seeds)
    func `cards with labels are read one by one`(seed: UInt64) {
        let cards = (0..<4).map { ["Name:|\(Self.grooms[$0])", "Born:|\($0 + 1) May 1801", "Grave:|10\($0)"] }
        let rows = [0, 2].flatMap { zip(cards[$0], cards[$0 + 1]).map { "\($0)|\($1)" } + ["", ""] }
        #expect(TypedPage(rows, seed: seed).words == words(cards.flatMap(\.self)))
    }

    @Test(arguments: seeds)
    func `a sorted register in two columns is read column by column`(seed: UInt64) {
        let entries = (Self.grooms + Self.brides).sorted().map { "\($0)|3 May 1801" }
        let page = TypedPage(zip(entries, entries[6...]).map { "\($0)|\($1)" }, seed: seed)
        #expect(page.words == words(entries) && !page.layout.isAmbiguous)
    }

    @Test(arguments: seeds)
    func `similar columns of names stay apart, and are ambiguous unless they are sorted`(seed: UInt64) {
        let names = Self.grooms + Self.brides
        let pages = [names, names.sorted()].map { TypedPage(zip($0, $0[6...]).map { "\($0)|\($1)" }, seed: seed) }
        #expect(pages.map(\.isUnchanged) == [true, true] && pages.map(\.layout.isAmbiguous) == [true, false])
    }

    @Test(arguments: seeds)
    func `short names are ambiguous, unless they are sorted by surname`(seed: UInt64) {
        let names = (Self.grooms + Self.brides).map { $0.split(separator: " ").prefix(2) }
        let pages = [names, names.sorted { $0[1] < $1[1] }].map { $0.map { $0.joined(separator: " ") } }
            .map { TypedPage(zip($0, $0[6...]).map { "\($0)|\($1)" }, seed: seed) }
        #expect(pages.map(\.layout.isAmbiguous) == [true, false] && pages[1].isUnchanged)
    }

    @Test(arguments: seeds)
    func `prose is not joined to line numbers, names or other prose`(seed: UInt64) {
        for left in [Self.grooms, (1...9).map(String.init), (1...9).map { Self.prose[$0 % 3] }] {
            let page = TypedPage(left.enumerated().map { "\($1)|\(Self.prose[$0 % 3])" }, seed: seed)
            #expect(page.isUnchanged && !page.layout.isAmbiguous)
        }
    }

    @Test(arguments: Tier.seeds(40, system: 80, long: 5_000))
    func `no word of a random page is lost or repeated`(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let kinds = [
            Self.grooms, Self.prose, ["3 May 1801", "1802", ""], ["-", "", ""], Self.brides + Self.prose + ["7"],
        ]
        let columns = (0...seed % 6).compactMap { _ in kinds.randomElement(using: &random) }
        let rows = (0..<seed % 17).map { _ in
            columns.compactMap { $0.randomElement(using: &random) }.joined(separator: "|")
        }
        var page = TypedPage(rows, seed: seed)
        for index in page.lines.indices {
            switch Int.random(in: 0..<20, using: &random) {
            case 0: page.lines[index].quarterTurns = 2
            case 1: page.lines[index].words[0].box.right += 400
            case 2: page.lines[index].words[0].box = PageBox(left: 0, top: 0, right: 0, bottom: 0)
            case 3...5: page.lines[index].words[0].confidence = 0
            default: break
            }
        }
        #expect(page.words.sorted() == words(rows).sorted())
    }
}
