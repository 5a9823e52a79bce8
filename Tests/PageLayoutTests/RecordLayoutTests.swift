import ClusterModel
import PageLayout
import TestHarness
import Testing

/// A page from typed rows with "|" between the cells, read column by column. The seed varies its sizes and spacing.
private struct TypedPage {
    var lines: [LayoutLine] = []
    private var rowNumbers: [Int] = []
    private let isRightToLeft: Bool

    init(_ rows: [String], seed: UInt64, pitches: ClosedRange<Double> = 2.2...4) {
        var random = SeededGenerator(seed: seed)
        isRightToLeft = seed % 3 == 0
        let unit = Double.random(in: 6...30, using: &random)
        let (pitch, gap) = (unit * .random(in: pitches, using: &random), Double.random(in: 2...12, using: &random))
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
                rowNumbers.append(row)
            }
            left += unit * (Double(texts.map(\.count).max() ?? 0) + gap)
        }
    }

    /// The page as read row by row, with each cell as a line.
    func across(table: Int? = nil) -> TypedPage {
        var page = self
        page.lines = zip(rowNumbers, lines).sorted { $0.0 < $1.0 }.map { LayoutLine(words: $1.words, table: table) }
        return page
    }

    var layout: RecordLayout {
        RecordLayout(LinePart.whole(lines), of: lines, isRightToLeft: isRightToLeft, findsTables: true)
    }

    /// Whether the order that the page ends up with needs a review.
    var needsReview: Bool { layout.isAmbiguous || failsCheck(layout.parts) }

    func failsCheck(_ parts: [LinePart]) -> Bool {
        OrderCheck(parts, of: lines, isRightToLeft: isRightToLeft).needsReview
    }

    var words: [String] { layout.parts.flatMap { lines[$0.line].words[$0.words].map(\.text) } }
    var isUnchanged: Bool { layout.parts == LinePart.whole(lines) }
}

@Suite(.computes) struct RecordLayoutTests {
    static let seeds = Tier.seeds(6, long: 200)
    static let grooms = ["Tom Reed", "Carl Dean", "Will Moss", "Adam Hart", "Sam Fox", "Ben Lowe"].map {
        $0 + " of York"
    }
    static let brides = ["Mary Cole", "Ann Webb", "Rose Kent", "Jane Page", "Eve Ash", "Ida Lee"].map {
        $0 + " of Bath"
    }
    static let prose = [
        "The parish kept its first register in", "a wooden chest where damp and the mice", "destroyed most of it.",
    ]

    static let sentences = [
        "The parish kept its first register in", "a wooden chest where damp and the mice",
        "destroyed most of it. The second one is", "kept in the vestry under lock and key",
        "and may be seen on any weekday by those", "who ask the clerk for it in good time",
        "and are willing to pay him a small fee",
    ]

    private func words(_ rows: [String]) -> [String] {
        rows.flatMap { $0.split { " |".contains($0) }.map(String.init) }
    }

    @Test(arguments: [3, 14, 15, 40])
    func `upside-down lines are read from the bottom of the page up`(count: Int) {
        let lines = (0..<count).map { row in
            let box = PageBox(left: 0, top: 30 * Double(row), right: 400, bottom: 30 * Double(row) + 20)
            return LayoutLine(words: [LayoutLine.Word(box: box, text: "parish")], quarterTurns: 2)
        }
        let layout = RecordLayout(LinePart.whole(lines), of: lines, isRightToLeft: false, findsTables: true)
        #expect(layout.parts.map(\.line) == (0..<count).reversed())
    }

    @Test(arguments: seeds, [1, 2])
    func `a register becomes a table, also if dates are not repeated`(seed: UInt64, step: Int) {
        let rows = (0..<12).map {
            "\($0 % step == 0 ? "\($0 + 1) May 1801" : "")|\(Self.grooms[$0 % 6])|\(Self.brides[$0 % 5])"
        }
        let page = TypedPage(rows, seed: seed)
        #expect(page.words == words(rows) && !page.needsReview)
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
    func `one row of cards with shelf marks is read one by one`(seed: UInt64) {
        let cards = (0..<3).map { ["51\($0).4|\(Self.grooms[$0])", "|\(Self.prose[$0])", "|London, 180\($0)."] }
        let rows = (0..<3).map { row in cards.map { $0[row] }.joined(separator: "|") }
        #expect(TypedPage(rows, seed: seed).across().words == words(cards.flatMap(\.self)))
    }

    @Test(arguments: [
        ["Anna Abbott|Bernd Harper", "3 Mill Street, Leeds|Rose Cottage"], ["ABBOTT|HARPER", "3 May 1801|5 May 1801"],
    ])
    func `one row of cards with two lines needs a review`(rows: [String]) {
        #expect(TypedPage(rows, seed: 1).across().needsReview)
    }

    @Test(arguments: seeds)
    func `raised ditto marks keep their rows, and a date that has merged with them needs a review`(seed: UInt64) {
        let rows = (0..<12).map {
            "\($0 % 3 == 0 ? "1\($0) May 1801" : $0 % 4 == 1 ? "”" : "")|\(Self.grooms[$0 % 6])|\(Self.brides[$0 % 5])"
        }
        var page = TypedPage(rows, seed: seed)
        for index in page.lines.indices where page.lines[index].words[0].text == "”" {
            page.lines[index].words[0].baseline -= 0.45 * page.lines[index].words[0].box.height
        }
        #expect(page.words == words(rows) && !page.needsReview)
        page.lines[0].words[0].box.bottom += 3 * page.lines[0].words[0].box.height
        page.lines[0].words[0].confidence = 0
        #expect(page.needsReview)
    }

    @Test(arguments: ["do.", "same day", "eodem", "do.   do.   do."])
    func `a word may stand for the date above it`(ditto: String) {
        let rows = (0..<12).map {
            "\($0 % 3 == 0 ? "1\($0) May 1801" : ditto)|\(Self.grooms[$0 % 6])|\(Self.brides[$0 % 5])"
        }
        #expect(TypedPage(rows, seed: 1).words == words(rows))
    }

    @Test(arguments: seeds)
    func `descriptions that begin with a formula are no prose`(seed: UInt64) {
        let rows = (0..<12).map {
            "10\($0)|\(Self.brides[$0 % 6].prefix { $0 != " " })|\($0 % 2 == 0 ? "son" : "daughter") of \(Self.grooms[$0 % 5])"
        }
        #expect(TypedPage(rows, seed: seed).words == words(rows))
    }

    @Test(arguments: seeds, ["continued overleaf", "burials continued"])
    func `a note below a row is no part of its cell`(seed: UInt64, note: String) {
        var rows = (0..<8).map {
            "\($0 + 1) May 1801|\($0 % 4 == 3 ? "Eve Ash" : Self.brides[$0 % 6] + " and Wells")|York|4\($0)"
        }
        rows.insert("|" + note, at: note.hasPrefix("b") ? 4 : 8)
        #expect(TypedPage(rows, seed: seed).words == words(rows))
    }

    @Test(arguments: seeds)
    func `columns with common rows that are read apart need a review, unless they are prose`(seed: UInt64) {
        func texts(_ text: (Int) -> String) -> [String] { (0..<7).map(text) }
        let (names, prose) = (texts { Self.grooms[$0 % 6] }, Self.sentences)
        let descriptions = texts { "\(["son", "dau.", "wid."][$0 % 3]) of Wm. \(names[$0]), farmer" }
        let sorted = ["Abbott", "Ackroyd", "Adams", "Allen", "Archer", "Baker", "Barnes"].map { $0 + " John" }
        let suspect = [
            (texts { "\(1790 + 3 * $0) John Upton" }, texts { "\(1850 + 2 * $0) Ann Webb" }),
            (texts { "\($0 + 1)" }, descriptions), (names, prose), (Array(names[..<4]) + ["", "", ""], prose),
            (texts { ($0 % 3 == 0 ? "van " : "Old ") + names[$0] + " Moor" }, prose),
            (texts { _ in "parish.clerk@records.example.org" }, prose),
            (texts { _ in "widow of the late miller" }, texts { "died of a fever in the night|7\($0)" }),
            (texts { _ in "Featherstonehaugh" }, texts { _ in "Northampton" }),
            (sorted, texts { ["Wootton Bassett", "Market Harborough", "Saffron Walden"][$0 * $0 % 5 % 3] }),
            (sorted, texts { "St \(Self.brides[$0 % 6].prefix(8))" }),
            (sorted, texts { $0 < 6 ? "Present Member" : "Retired Member" }),
            (texts { "Born 180\($0) Ashford" }, texts { "Died 186\($0) Dover" }),
            (sorted.map { "Mr " + $0 }, sorted.map { "Mrs " + $0 }),
            (texts { "1871-03-1\($0) Ellen Owen" }, texts { "1871-09-1\($0) Leeds Union" }),
            (texts { "0\(6 + $0 / 2):\($0 % 2 * 3)5 Leeds Road" }, texts { "\(10 + $0 / 2):\($0 % 2 * 3)2 Bury Park" }),
            (texts { "A10\($0) \(names[$0])" }, texts { "A21\($0) \(names[$0])" }),
            (texts { "\($0 + 1) March \(names[$0])" }, texts { "\($0 + 8) March \(names[$0])" }),
            (texts { $0 % 3 == 2 ? "" : "\($0 + 1 - $0 / 3)" }, prose),
            (["Walker", "Abbott", "Turner", "Hughes", "Norris", "Baxter"], texts { _ in "died of a low fever" }),
            (Array(sorted[..<3]), Array(sorted[3...])),
        ]
        let separate = [(texts { "\($0 + 1)" }, prose), (prose, prose)]
        for (number, columns) in (suspect + separate).enumerated() {
            let page = TypedPage(zip(columns.0, columns.1).map { "\($0)|\($1)" }, seed: seed)
            #expect(page.failsCheck(LinePart.whole(page.lines)) == (number < suspect.count), "\(number)")
        }
    }

    @Test(arguments: seeds)
    func `a sorted or numbered list, or a grid of cards, that is read across needs a review`(seed: UInt64) {
        let list = ["Abbott|Hill", "Adams|Hughes", "Allen|Hunt", "Baker|Irwin", "Cole|James", "Green|Kemp"]
        let cards = (0..<3).flatMap { ["\(Self.grooms[$0])|\(Self.brides[$0])", "180\($0)-1871|181\($0)-1874"] }
        let register = (0..<6).map { "\(Self.grooms[$0])|180\($0)-1871" }
        let numbered = ["1#.", "No. 10#", "(#)", "A1#"].map { label in
            (0..<6).map { ". \(Self.grooms[$0])|\(label.replacing("#", with: "\($0)")) \(Self.brides[$0])" }
        }
        let found = ([register, list, cards] + numbered).map { TypedPage($0, seed: seed).across() }
        #expect(found.map { $0.failsCheck(LinePart.whole($0.lines)) } == found.indices.map { $0 > 0 })
    }

    @Test(arguments: seeds)
    func `a grid of names above their years is read card by card`(seed: UInt64) {
        let names = (Self.grooms + Self.brides).map { String($0.dropLast(8)) }
        let cards = (0..<9).map { [names[$0], "180\($0)-1871"] }
        let rows = stride(from: 0, to: 9, by: 3).flatMap { first in
            (0..<2).map { line in cards[first..<first + 3].map { $0[line] }.joined(separator: "|") } + ["", ""]
        }
        #expect(TypedPage(rows, seed: seed).across().words == words(cards.flatMap(\.self)))
    }

    @Test(arguments: seeds)
    func `a footer is no part of the last row, even if it has no room on the line above`(seed: UInt64) {
        let rows =
            (0..<8).map { "\($0 + 1) May 1801|\(Self.grooms[$0 % 6])|\(Self.brides[$0 % 5])" } + ["|transcribed below"]
        #expect(TypedPage(rows, seed: seed).words == words(rows))
    }

    @Test(arguments: seeds, 0..<4)
    func `values above their labels need a review at any distance`(seed: UInt64, distance: Int) {
        let fields = [("Diagnosis:", "Asthma"), ("Allergies:", "Penicillin"), ("Kin:", "Mary Baker")]
        for tall in [0..<3, 0..<1, 1..<2, 2..<3] {
            let rows = fields.enumerated().flatMap { number, field in
                let row = tall.contains(number) ? distance : 0
                return (0..<7).map { "\($0 == row ? field.0 : "")|\($0 == 0 ? field.1 : "")" }
            }
            let page = TypedPage(rows, seed: seed).across()
            let form = FormFields(LinePart.whole(page.lines), of: page.lines, isRightToLeft: seed % 3 == 0)
            #expect(form.areMispaired == (distance > 0), "\(tall)")
        }
    }

    @Test(arguments: ["Supplier:", "2. Supplier:", "Supplier: (if known)", "Supplier", "Who sent it?"], seeds)
    func `a value that begins above its label needs a review, unlike one that wraps`(label: String, seed: UInt64) {
        let centred = ["Site|North Gate", "|", "|Brook Dental", "\(label)|14 Mill Lane", "|Leeds"]
        let wrapped = ["Site:|North Gate", "|Brook Dental", "|", "\(label)|14 Mill Lane", "|Leeds"]
        let found = [centred, wrapped].map { TypedPage($0, seed: seed).across() }
            .map { FormFields(LinePart.whole($0.lines), of: $0.lines, isRightToLeft: seed % 3 == 0).areMispaired }
        #expect(found == [true, false])
    }

    @Test(arguments: ["Comments:||(at most 200 letters)", "Comments|", "Any comments?|"], seeds)
    func `a text area needs a review, whatever its label`(label: String, seed: UInt64) {
        let rows = ["Site:|North Gate", "|", "|Please call first", "|", "|", label, "|", "Status:|Closed"]
        let page = TypedPage(rows, seed: seed).across()
        #expect(FormFields(LinePart.whole(page.lines), of: page.lines, isRightToLeft: seed % 3 == 0).areMispaired)
    }

    @Test(
        arguments: [["4 May 2020", "5 May 2020"], ["1", "2"], ["Carl Dahl", "Eva Falk"], ["Drugs:", "Allergies:"]],
        seeds)
    func `evenly spaced lines between two cells need a review, unless they wrap`(labels: [String], seed: UInt64) {
        let texts = [
            ["Bought seed", "Sold two cows"], ["Ann Lee called at the office", "Tom Reed called at the office"],
            ["Bought seed.", "Sold two cows."], ["Bought a plough at the", "market"], ["Bought a plough at", "York."],
        ]
        let found = texts.map { lines in
            let rows = ["\(labels[0])|\(lines[0])", "|\(lines[1])", "\(labels[1])|Hired a boy", "|Paid rent"]
            // A line that is nearer to a label with a colon may be its value, printed too high.
            let page = TypedPage(rows, seed: seed, pitches: (labels[1].last == ":" ? 2.7 : 2.2)...4).across()
            return FormFields(LinePart.whole(page.lines), of: page.lines, isRightToLeft: seed % 3 == 0).areMispaired
        }
        #expect(found == [true, true, true, false, false])
    }

    @Test(arguments: [0.5, 1])
    func `a line between two centred or right-aligned cells needs a review`(share: Double) {
        let rows = ["4 May 2020|Seed", "|Two cows sold", "5 May 2020|A boy", "|Rent"]
        var page = TypedPage(rows, seed: 1).across()
        let start = page.lines.flatMap(\.words).filter { $0.text == "Seed" }[0].box.left - 10
        for line in page.lines.indices {
            let cell = page.lines[line].words.indices.filter { page.lines[line].words[$0].box.left > start }
            let shift = share * (2 * start - (cell.last.map { page.lines[line].words[$0].box.right } ?? 0))
            for word in cell {
                page.lines[line].words[word].box.left += shift
                page.lines[line].words[word].box.right += shift
            }
        }
        #expect(FormFields(LinePart.whole(page.lines), of: page.lines, isRightToLeft: false).areMispaired)
    }

    @Test func `values that all stand above labels without a colon need a review`() {
        let rows = ["|Hartley", "|", "Surname|", "|", "|Whitby", "|", "Born at|"]
        let page = TypedPage(rows, seed: 1).across()
        #expect(FormFields(LinePart.whole(page.lines), of: page.lines, isRightToLeft: false).areMispaired)
    }

    @Test func `a line without height above a label is checked like any other`() {
        var page = TypedPage(["Site:|North Gate", "|", "|Brook", "Supplier:|14 Mill Lane"], seed: 1).across()
        for line in page.lines.indices where page.lines[line].words.first?.text == "Brook" {
            page.lines[line].words[0].box.top = page.lines[line].words[0].box.bottom
        }
        #expect(FormFields(LinePart.whole(page.lines), of: page.lines, isRightToLeft: false).areMispaired)
    }

    @Test func `labels that are repeated across rows need a review`() {
        let rows = ["Name:|Tom Reed|Name:|Ann Webb", "Born:|1801|Born:|1804"]
        let found = [
            TypedPage(rows, seed: 1).across(), TypedPage(rows.map { $0.replacing(":|", with: ": ") }, seed: 1),
        ]
        .map { FormFields(LinePart.whole($0.lines), of: $0.lines, isRightToLeft: false).areMispaired }
        #expect(found == [true, false])
    }

    @Test(arguments: seeds)
    func `a sorted register in two columns is read column by column, with a review`(seed: UInt64) {
        let entries = (Self.grooms + Self.brides).sorted().map { "\($0)|3 May 1801" }
        let page = TypedPage(zip(entries, entries[6...]).map { "\($0)|\($1)" }, seed: seed)
        #expect(page.words == words(entries) && page.needsReview)
    }

    @Test(arguments: seeds)
    func `similar columns of names stay apart, and need a review even if they are sorted`(seed: UInt64) {
        let names = Self.grooms + Self.brides
        let pages = [names, names.sorted()].map { TypedPage(zip($0, $0[6...]).map { "\($0)|\($1)" }, seed: seed) }
        #expect(pages.map(\.isUnchanged) == [true, true] && pages.map(\.needsReview) == [true, true])
    }

    @Test(arguments: seeds)
    func `short names need a review, and stay apart if they are sorted by surname`(seed: UInt64) {
        let names = (Self.grooms + Self.brides).map { $0.split(separator: " ").prefix(2) }
        let pages = [names, names.sorted { $0[1] < $1[1] }].map { $0.map { $0.joined(separator: " ") } }
            .map { TypedPage(zip($0, $0[6...]).map { "\($0)|\($1)" }, seed: seed) }
        #expect(pages.map(\.needsReview) == [true, true] && pages[1].isUnchanged)
    }

    @Test(arguments: seeds)
    func `prose is not joined to line numbers, names or other prose`(seed: UInt64) {
        for left in [Self.grooms, (1...9).map(String.init), (1...9).map { Self.prose[$0 % 3] }] {
            let page = TypedPage(left.enumerated().map { "\($1)|\(Self.prose[$0 % 3])" }, seed: seed)
            #expect(page.isUnchanged && !page.layout.isAmbiguous)
        }
    }

    @Test(arguments: seeds)
    func `cells of sentences that were read across are not taken for two columns`(seed: UInt64) {
        let page = TypedPage((0..<12).map { "\(Self.prose[$0 % 3])|\(Self.prose[$0 % 3])" }, seed: seed).across()
        #expect(page.isUnchanged)
    }

    @Test(arguments: seeds)
    func `descriptions join their dates, but sentences that run on do not`(seed: UInt64) {
        let descriptions = (0..<7).map { "labourer and late servant of \(Self.grooms[$0 % 6])" }
        let rows = [descriptions, Self.sentences].map { texts in
            texts.enumerated().map { "\($1)|\(Self.brides[$0 % 6])|\($0 + 1) May 1801" }
        }
        #expect(TypedPage(rows[0], seed: seed).words == words(rows[0]))
        #expect(TypedPage(rows[1], seed: seed).words.starts(with: words(Self.sentences)))
    }

    @Test(arguments: seeds)
    func `a description of several lines stays with the name and the date beside its middle`(seed: UInt64) {
        let rows = (0..<5).flatMap {
            [Self.prose[0], "\(Self.prose[1])|\(Self.grooms[$0])|\($0 + 1) May 1801", Self.prose[2]]
        }
        let expected = (0..<5).flatMap { Self.prose + [Self.grooms[$0], "\($0 + 1) May 1801"] }
        #expect(TypedPage(rows, seed: seed).words == words(expected))
    }

    static let addresses = [
        "Seller|Buyer", "Reed Ltd|Northern Warehouse Services", "4 Mill Row|Unit 7, Kingsway Estate",
        "York YO1|Newcastle upon Tyne NE11",
    ]

    @Test(arguments: [
        addresses, ["Oslo|Pear", "Bern|Apple", "Rome|Plum", "Paris|Fig"],
        ["200 g flour|Heat the oven.", "2 eggs|Beat the butter.", "3 apples|Bake for an hour."],
        ["Reed and Sons|Number:|20417", "4 Mill Row|Date:|3/4/2020", "York YO1|Customer:|5521"],
    ])
    func `common baselines alone join nothing, and need a review`(rows: [String]) {
        let page = TypedPage(rows.map { $0.replacing("|", with: "    |") }, seed: 1)
        #expect(page.words.starts(with: words(rows.map { String($0.prefix { $0 != "|" }) })))
        #expect(page.needsReview && page.across().needsReview)
    }

    @Test(arguments: [
        [
            "Reed and Sons|Tel. 496000|Barclays Bank", "14 Harbour Road|Fax 496001|IBAN GB29",
            "York|Mob. 900123|BIC BARCGB22",
        ],
        ["Tom Reed 1801|pear", "Sam Fox 1790|plum", "Eve Ash 1822|fig", "Ida Lee 1804|lime", "|date", "|apple"],
    ])
    func `numbers in a letterhead or in a shorter list need a review`(rows: [String]) {
        #expect(TypedPage(rows, seed: 1).across().needsReview)
    }

    @Test func `a few labels above other text are not taken for records, but a few names may be`() {
        let text = ["", ""] + (1...9).map { _ in Self.prose.joined(separator: " ") }
        let labels = ["Age|Height", "Eyes|Skin", "Hair|Weight", "Class|Level"]
        let names = zip(Self.grooms, ["smith", "baker", "miller", "carter"]).map { "\($0)|\($1)" }
        let pages = [labels, names].map { rows in
            var page = TypedPage(rows, seed: 1)
            page.lines += TypedPage(rows.map { _ in "" } + text, seed: 1).lines
            return page
        }
        #expect(pages.map(\.layout.isAmbiguous) == [false, true])
    }

    @Test func `names are joined to trades, but need a review`() {
        let rows = zip(Self.grooms, ["smith", "baker", "miller", "carter"]).map { "\($0)|\($1)" }
        let page = TypedPage(rows, seed: 1)
        #expect(page.words == words(rows) && page.needsReview)
    }

    @Test func `the values of a table do not join the addresses above it`() {
        let items = (1...4).map { "Nails|Box of steel nails|\($0).50" }
        let text = TypedPage(Self.addresses + ["", ""] + items, seed: 1).words.joined(separator: " ")
        #expect(text.hasPrefix("Seller Reed Ltd") && text.hasSuffix(words(items).joined(separator: " ")))
    }

    @Test func `headings with common words do not make cards of a row`() {
        let rows = ["Starting|Total|Program|Total", "Segment|Score|Element|Score", "FRA 6|48.35|GER 7|27.36"]
        #expect(TypedPage(rows, seed: 1).across().words == words(rows))
    }

    @Test func `small lines beside large ones are not joined to each other`() {
        var page = TypedPage((1...8).map { "\($0) May 1801|\(Self.grooms[$0 % 6])" }, seed: 1)
        let large = page.lines.removeLast().words
        page.lines += [0.35, 0].map { rise in
            LayoutLine(
                words: large.map { word in
                    var box = word.box
                    box.bottom -= rise * word.box.height
                    box.top = box.bottom - 0.3 * word.box.height
                    return LayoutLine.Word(box: box, text: word.text)
                })
        }
        let (parts, small) = (page.layout.parts, page.lines.indices.suffix(2))
        #expect(!zip(parts, parts.dropFirst()).contains { small.contains($0.line) && $1.continuesLine })
    }

    @Test(arguments: seeds, [2, 3, 4])
    func `a date may stand beside the middle or the last line of its entry`(seed: UInt64, place: Int) {
        let entries = Self.grooms.map {
            ["\($0), son of the", "", "late miller of Stoke and", ""]
                + (place == 3 ? ["of the widow who is now", ""] : []) + ["his second wife, Anne", ""]
        }
        let dates = (1...6).map { "\($0) May 1801" }
        let rows = zip(entries, dates).flatMap { entry, date in
            entry.enumerated().map { "\($0 == place ? date : "")|\($1)" }
        }
        let page = TypedPage(rows, seed: seed)
        #expect(page.words == words(zip(dates, entries).flatMap { [$0] + $1 }))
        // A date that is level with a line might begin its entry, whatever the wording suggests.
        #expect(page.needsReview == (place != 3))
    }

    @Test(arguments: seeds)
    func `dates between lines that do not wrap need a review`(seed: UInt64) {
        let rows = Self.grooms.enumerated().flatMap { day, groom in
            ["|\(groom)", "\(day + 1) May 1801|", "|Anne Hall", "|"]
        }
        #expect(TypedPage(rows, seed: seed).needsReview)
    }

    @Test(arguments: [false, true])
    func `two registers that were read as one table need a review`(areSorted: Bool) {
        let names = areSorted ? (Self.grooms + Self.brides).sorted() : Self.grooms + Self.brides
        let rows = zip(names, names[6...]).map { "\($0)|3 May 1801|\($1)|4 May 1802" }
        #expect(TypedPage(rows, seed: 1).across(table: 1).needsReview)
    }

    @Test func `a date may be centred beside two cells of two lines`() {
        let entries = (0..<6).map {
            [
                "\($0 + 1) May 1801", String(Self.grooms[$0].dropLast(8)), "Farmer of Stoke",
                String(Self.brides[$0].dropLast(8)), "Spinster of Little Bath",
            ]
        }
        let rows = entries.flatMap { ["|\($0[1])|\($0[3])", $0[0], "|\($0[2])|\($0[4])", ""] }
        #expect(TypedPage(rows, seed: 1).words == words(entries.flatMap(\.self)))
    }

    @Test func `row numbers on baselines of their own stay with their rows`() {
        let rows = (0..<6).flatMap { ["|\(Self.grooms[$0])|\($0 + 1) May 1801", "1\($0)"] }
        #expect(TypedPage(rows, seed: 1).across().words == words(rows))
    }

    @Test func `cells that are only a space apart are not merged`() {
        var page = TypedPage((1...8).map { "\($0) May 1801|\(Self.grooms[$0 % 6])|2\($0) 3\($0)" }, seed: 1).across()
        page.lines =
            page.lines[..<12]
            + page.lines[12...].flatMap { line in
                (line.words.count == 2 ? line.words.map { [$0] } : [line.words]).map { LayoutLine(words: $0, table: 1) }
            }
        #expect(page.isUnchanged)
    }

    @Test func `a table with few full rows needs a review`() {
        let rows = ["Nails|1.50", "Cash bill", "Member", "Wire|2.50", "Cashier", "Thanks", "Total|4.00"]
        let pages = [rows, rows.filter { $0.contains("|") }].map { TypedPage($0, seed: 1).across(table: 1) }
        var misread = pages[1]
        misread.lines[0].words[0].confidence = 30
        #expect((pages + [misread]).map(\.needsReview) == [true, false, true])
    }

    @Test func `a dewarped reading may lose neither a digit nor a table`() {
        func reading(_ year: String, table: Int?) -> [LayoutLine] {
            TypedPage(Self.grooms.map { "\($0)|\(year)" }, seed: 1).across(table: table).lines
        }
        let others = [reading("1802", table: 1), reading("180", table: 1), reading("1801", table: nil)]
        #expect(others.map { $0.loseNothing(of: reading("1801", table: 1)) } == [true, false, false])
    }

    @Test(arguments: Tier.seeds(40, long: 5_000))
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

    @Test(arguments: seeds) func `a line that is read after the one below it needs a review`(seed: UInt64) {
        let page = TypedPage(Self.grooms, seed: seed)
        let whole = LinePart.whole(page.lines)
        #expect(!page.failsCheck(whole))
        for late in whole.indices.dropLast() {
            #expect(page.failsCheck(whole.filter { $0.line != late } + [whole[late]]), "\(late)")
        }
    }

    @Test func `prices apart from their rows are noticed`() {
        for values in [[560, 1_000, 180, 200, 250], [560, 1_000], [12, 14], [1, 2, 3, 4, 5]] {
            let page = TypedPage(values.map { "a small painting|\($0)" }, seed: 1)
            #expect([page, page.across()].map { $0.failsCheck(LinePart.whole($0.lines)) } == [true, false])
        }
        for values in [["$20", "$15", "$10"], ["12€", "14€", "16€"], ["2 pm", "4 pm"]] {
            let page = TypedPage(values.map { "a small painting|\($0)" }, seed: 1)
            #expect(page.failsCheck(LinePart.whole(page.lines)), "\(values)")
        }
    }
}
