// Writes a page as Tesseract's TSV, without the heading.

import PageModel

enum TSVWriter {
    static func page(_ page: Page, in placement: PagePlacement) -> Markup {
        var text: Markup = "1\t\(page.number)\t0\t0\t0\t0\t0\t0\t\(placement.width)\t\(placement.height)\t-1\t\n"
        // Of the block, the paragraph, the line and the word.
        var numbers: [Int] = [0, 0, 0, 0]
        func add(level: Int, _ box: PageBox, _ end: Markup = "-1\t") {
            numbers[level - 2] += 1
            for lower in (level - 1)..<numbers.count { numbers[lower] = 0 }
            let (left, top, right, bottom) = placement.box(box)
            text += "\(level)\t\(page.number)\t\(numbers[0])\t\(numbers[1])\t\(numbers[2])\t\(numbers[3])\t"
            text += "\(left)\t\(top)\t\(right - left)\t\(bottom - top)\t\(end)\n"
        }
        for region in page.regions {
            add(level: 2, region.box)
            for paragraph in region.paragraphs + region.placeholders {
                add(level: 3, paragraph.box)
                for line in paragraph.lines {
                    add(level: 4, line.box)
                    for word in line.words {
                        add(
                            level: 5, word.box, "\(printed: Double(word.confidence), decimals: 6)\t\(word.unmarkedText)"
                        )
                    }
                }
            }
        }
        return text
    }
}
