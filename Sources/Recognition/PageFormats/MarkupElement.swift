// The elements of ALTO, PAGE and hOCR, and what these formats have in common: boxes, confidences and pieces of lines.

import ClusterModel
import PageModel

/// An element, or a piece of text, which has no name. `XMLReader` bounds its depth.
struct MarkupElement {
    /// Far beyond any coordinate, and safe to convert to an integer.
    private static let numberLimit: Double = 1e7

    var name: String = ""
    private var attributes: [(name: String, value: String)] = []
    private(set) var children: [MarkupElement] = []
    private var ownText: String = ""

    var text: String { children.reduce(ownText) { $0 + $1.text } }

    /// Nil if it states none, or one without an extent.
    var box: PageBox? {
        var box: PageBox
        if let left = number("HPOS"), let top = number("VPOS"), let width = number("WIDTH") {
            box = PageBox(left: left, top: top, right: left + width, bottom: top + (number("HEIGHT") ?? 0))
        } else if let outline = child("Coords") ?? child("Shape")?.child("Polygon") {
            let older: [PagePoint] = outline.children.compactMap { point in
                point.number("x").flatMap { x in point.number("y").map { PagePoint(x: x, y: $0) } }
            }
            box = PageBox(through: Self.points(outline["points"] ?? outline["POINTS"]) + older)
        } else {
            let sides: [Double] = self["l"] == nil ? property("bbox") : ["l", "t", "r", "b"].compactMap(number)
            guard sides.count == 4 else { return nil }
            box = PageBox(left: sides[0], top: sides[1], right: sides[2], bottom: sides[3])
        }
        return min(box.width, box.height) >= 0 && max(box.width, box.height) > 0 ? box : nil
    }

    subscript(name: String) -> String? {
        for index in attributes.indices where attributes[index].name == name { return attributes[index].value }
        return nil
    }

    func number(_ name: String) -> Double? { self[name].flatMap(Self.number) }

    /// 0...100. The formats ask for 0...1, which not all programs obey.
    func confidence(_ name: String) -> Float? { number(name).map { Float(min(max($0 > 1 ? $0 : 100 * $0, 0), 100)) } }

    /// The numbers of a property in the `title` of hOCR.
    func property(_ name: Substring) -> [Double] {
        let properties: [[Substring]] = (self["title"] ?? "").split(separator: ";").map { $0.split(separator: " ") }
        return properties.first { $0.first == name }?.dropFirst().compactMap { Self.number(String($0)) } ?? []
    }

    func isOfClass(_ wanted: Substring) -> Bool { self["class"]?.split(separator: " ").contains(wanted) ?? false }

    func child(_ name: String) -> MarkupElement? { children.first { $0.name == name } }

    func all(_ name: String, orElse other: String? = nil) -> [MarkupElement] {
        outermost { $0.name == name || $0.name == other }
    }

    func outermost(where isWanted: (MarkupElement) -> Bool) -> [MarkupElement] {
        var found: [MarkupElement] = []
        func visit(_ element: MarkupElement) {
            if isWanted(element) { return found.append(element) }
            for index in element.children.indices { visit(element.children[index]) }
        }
        visit(self)
        return found
    }

    /// Of "x,y x,y" or "x y x y".
    static func points(_ text: String?) -> [PagePoint] {
        let numbers: [Double] = (text ?? "").utf8.split { $0 <= 0x20 || $0 == UInt8(ascii: ",") }.compactMap {
            number(String(decoding: $0, as: UTF8.self))
        }
        return stride(from: 1, to: numbers.count, by: 2).map { PagePoint(x: numbers[$0 - 1], y: numbers[$0]) }
    }

    private static func number(_ text: String) -> Double? {
        (Int(text).map { Double($0) } ?? Double(text)).flatMap { abs($0) < numberLimit ? $0 : nil }
    }
}

extension MarkupElement {
    /// An element without a name around the root of a document.
    init(_ document: [UInt8]) throws(XMLReader.Malformed) {
        var reader = XMLReader(document)
        var open: [MarkupElement] = [MarkupElement()]
        while let event = try reader.next() {
            switch event {
            // Nothing needs the spaces of ALTO, which are half of its elements.
            case .start("SP"), .end("SP"): break
            case .start(let name): open.append(MarkupElement(name: name, attributes: reader.allAttributes()))
            case .text(let bytes) where open[open.count - 1].name == "TextLine" && bytes.allSatisfy { $0 <= 0x20 }:
                break
            case .text(let bytes):
                open[open.count - 1].children.append(MarkupElement(ownText: String(decoding: bytes, as: UTF8.self)))
            case .end:
                let closed: MarkupElement = open.removeLast()
                open[open.count - 1].children.append(closed)
            }
        }
        self = open[0]
    }
}

extension [MarkupElement] {
    var byIndex: [MarkupElement] { sorted { $0.number("index") ?? .infinity < $1.number("index") ?? .infinity } }
}

/// One or more words of a line.
struct MarkupPart {
    var text: String
    let box: PageBox?
    let confidence: Float?

    init(_ text: String, _ box: PageBox?, _ confidence: Float?) {
        (self.text, self.box, self.confidence) = (text, box, confidence)
    }

    /// Spread over its box.
    var words: [Word] {
        let own: PageBox = box ?? PageBox(around: [])
        func word(_ text: String) -> Word {
            var word = Word(text: text, box: own, confidence: confidence ?? 100, source: .ocrLayer)
            word.isRightToLeft =
                text.utf8.contains { $0 >= 0xD6 } && text.unicodeScalars.contains(where: \.isRightToLeft)
            return word
        }
        guard text.utf8.contains(where: { $0 <= 0x20 }) else { return text.isEmpty ? [] : [word(text)] }
        return text.utf8.split { $0 <= 0x20 }.map { word(String(decoding: $0, as: UTF8.self)) }.spread(over: own)
    }

    /// Its lines, one below the other.
    func lines(in box: PageBox) -> [Line] {
        let texts: [Substring] = text.split(whereSeparator: \.isNewline)
        return zip(texts, box.rows(texts.count)).compactMap {
            Line([MarkupPart(String($0), nil, confidence)], box: nil, orElse: $1, baseline: [])
        }
    }

    /// Its words in the boxes of parts that have the same characters, or as many words. Otherwise it has no box.
    func divided(like parts: [MarkupPart]) -> [MarkupPart] {
        let (own, theirs): ([Word], [Word]) = (words, parts.flatMap(\.words))
        guard parts.allSatisfy({ $0.box != nil }) else { return [MarkupPart(text, nil, confidence)] }
        if own.count == theirs.count { return zip(own, theirs).map { MarkupPart($0.text, $1.box, $1.confidence) } }
        guard own.flatMap(\.text.utf8) == theirs.flatMap(\.text.utf8) else {
            return [MarkupPart(text, nil, confidence)]
        }
        var owners: ArraySlice<Word> = theirs.flatMap { repeatElement($0, count: $0.text.utf8.count) }[...]
        return own.map { word in
            let covered: ArraySlice<Word> = owners.prefix(word.text.utf8.count)
            owners = owners.dropFirst(covered.count)
            return MarkupPart(word.text, PageBox(around: covered.map(\.box)), covered.map(\.confidence).min())
        }
    }
}

extension Line {
    /// Nil without words.
    ///
    /// - Parameter row: its box if neither it nor its parts have a box.
    init?(_ parts: [MarkupPart], box stated: PageBox?, orElse row: PageBox, baseline: [PagePoint]) {
        let words: [Word] = parts.flatMap(\.words)
        guard !words.isEmpty else { return nil }
        let hasBoxes: Bool = parts.allSatisfy { $0.box != nil || $0.words.isEmpty }
        self.init(words: words, level: stated ?? (hasBoxes ? PageBox(around: words.map(\.box)) : row))
        if let first = baseline.first, let last = baseline.last, first != last {
            if stated == nil, !hasBoxes {
                // A letter is about twice as high as it is wide.
                let size: Double = 2 * abs(last.x - first.x) / Double(text.count)
                self.init(
                    words: words, level: PageBox(through: [first, last, PagePoint(x: first.x, y: first.y - size)]))
            }
            let turns: Int = SIMD2(last.x - first.x, last.y - first.y).quarterTurns
            let isReversed: Bool = turns == 2 && words.contains(where: \.isRightToLeft)
            (start, end, quarterTurns) = isReversed ? (last, first, 0) : (first, last, turns)
            height = box.levelled(quarterTurns: quarterTurns).height
        }
        if !hasBoxes || parts.count == 1 && words.count > 1 {
            self.words = words.spread(over: hasBoxes ? parts[0].box ?? box : box, quarterTurns: quarterTurns)
        }
    }
}

extension PageBox {
    fileprivate init(through points: [PagePoint]) {
        self.init(around: points.map { PageBox(left: $0.x, top: $0.y, right: $0.x, bottom: $0.y) })
    }

    /// So many parts of equal height.
    func rows(_ count: Int) -> [PageBox] {
        (0..<count).map { index in
            let edges: [Double] = [index, index + 1].map { top + height * Double($0) / Double(count) }
            return PageBox(left: left, top: edges[0], right: right, bottom: edges[1])
        }
    }
}
