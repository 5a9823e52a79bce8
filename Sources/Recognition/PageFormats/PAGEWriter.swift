// Writes a page as an element `Page` of PAGE XML 2019.
//
// Editors draw its outlines on the image file, so they are always in that file's pixels, and follow a skewed line.

import PageModel

struct PAGEWriter {
    /// Languages that the schema lacks, or calls otherwise.
    private static let unlistedLanguages: Set<Substring> = Set(
        "ab ceb chr cu enm fil frm gd gn grc ht ii kj kmr mi ny oj or os pi rn sl syr tlh to ug".split(separator: " "))
    private static let languages: [String: String] = LanguageNames.rows.reduce(into: [:]) { names, row in
        let tag: String = row.codes.dropFirst().first ?? row.codes[0]
        guard !unlistedLanguages.contains(tag[...]) else { return }
        var previous: Character = " "
        for letter in row.names[0] {
            names[tag, default: ""] += previous.isLetter ? String(letter) : letter.uppercased()
            previous = letter
        }
    }

    private let placement: PagePlacement
    private var text: Markup = ""
    /// The IDs of the regions with text.
    private var order: [Markup] = []

    /// - Parameter image: escaped for XML already.
    static func page(_ page: Page, in placement: PagePlacement, image: String) -> Markup {
        var writer = PAGEWriter(placement: placement)
        for (index, region) in page.regions.enumerated() { writer.add(region, id: "r\(index + 1)") }
        var text: Markup = " <Page imageFilename=\"\(image)\" imageWidth=\"\(placement.width)\""
        text += " imageHeight=\"\(placement.height)\""
        let degrees: Double = 180 - (180 - placement.degrees(at: (0, 0))).normalisedDegrees
        text += degrees == 0 ? ">\n" : " orientation=\"\(degrees, decimals: 3)\">\n"
        if !writer.order.isEmpty {
            text += "  <ReadingOrder><OrderedGroup id=\"order\">\n"
            for (index, id) in writer.order.enumerated() {
                text += "   <RegionRefIndexed index=\"\(index)\" regionRef=\"\(id)\"/>\n"
            }
            text += "  </OrderedGroup></ReadingOrder>\n"
        }
        return "\(text)\(writer.text) </Page>\n"
    }

    private mutating func add(_ region: Region, id: Markup) {
        switch region.kind {
        case .picture: text += "  <ImageRegion id=\"\(id)\">\(outline(region.box))</ImageRegion>\n"
        case .separator: text += "  <SeparatorRegion id=\"\(id)\">\(outline(region.box))</SeparatorRegion>\n"
        case .text:
            let type: String = region.role == .heading ? "heading" : region.role == .caption ? "caption" : "paragraph"
            for (index, paragraph) in region.paragraphs.enumerated() {
                order.append("\(id)_\(index + 1)")
                add(paragraph, id: "\(id)_\(index + 1)", type: type, roles: "")
            }
        case .table:
            let rows: [[Paragraph?]] = region.rows
            order.append(id)
            text += "  <TableRegion id=\"\(id)\" rows=\"\(rows.count)\" columns=\"\(rows.first?.count ?? 0)\">"
            text += "\(outline(region.box))\n"
            for (row, cells) in rows.enumerated() {
                for case (let column, let cell?) in cells.enumerated() {
                    let role: Markup = "<Roles><TableCellRole rowIndex=\"\(row)\" columnIndex=\"\(column)\"/></Roles>"
                    add(cell, id: "\(id)_\(row + 1)_\(column + 1)", type: "paragraph", roles: role)
                }
            }
            text += "  </TableRegion>\n"
        }
    }

    private mutating func add(_ paragraph: Paragraph, id: Markup, type: String, roles: Markup) {
        text += "  <TextRegion id=\"\(id)\" type=\"\(type)\""
        if let name = paragraph.languageTag.flatMap({ Self.languages[$0] }) { text += " primaryLanguage=\"\(name)\"" }
        if paragraph.isRightToLeft { text += " readingDirection=\"right-to-left\"" }
        text += ">\(outline(paragraph.box))\(roles)\n"
        for (number, line) in paragraph.lines.enumerated() {
            let map: PageMap = placement.map(at: line.box.middle)
            text += "   <TextLine id=\"\(id)_l\(number + 1)\">\(outline(line.box))<Baseline points=\""
            text += "\(point(line.start.x, line.start.y, map)) \(point(line.end.x, line.end.y, map))\"/>\n"
            for (index, word) in line.words.enumerated() {
                text += "    <Word id=\"\(id)_l\(number + 1)_w\(index + 1)\">\(outline(word.box))"
                text += "<TextEquiv conf=\"\(Double(word.percent) / 100, decimals: 2)\">"
                text += "<Unicode>\(xml: word.unmarkedText)</Unicode></TextEquiv></Word>\n"
            }
            text += "    <TextEquiv><Unicode>\(xml: line.unmarkedText)</Unicode></TextEquiv>\n   </TextLine>\n"
        }
        let whole: String = paragraph.lines.map(\.unmarkedText).joined(separator: "\n")
        text += "   <TextEquiv><Unicode>\(xml: whole)</Unicode></TextEquiv>\n  </TextRegion>\n"
    }

    /// Clockwise from the top left corner of the upright box.
    private func outline(_ box: PageBox) -> Markup {
        let map: PageMap = placement.map(at: box.middle)
        let top: Markup = "\(point(box.left, box.top, map)) \(point(box.right, box.top, map))"
        return "<Coords points=\"\(top) \(point(box.right, box.bottom, map)) \(point(box.left, box.bottom, map))\"/>"
    }

    private func point(_ u: Double, _ v: Double, _ map: PageMap) -> Markup {
        func pixel(_ value: Double, _ side: Int) -> Int { value > 0 ? Int(min(value + 0.5, Double(side))) : 0 }
        let (x, y): (Double, Double) = map.point(u, v)
        return "\(pixel(x, placement.width)),\(pixel(y, placement.height))"
    }
}
