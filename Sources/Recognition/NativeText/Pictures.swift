// The parts of a page that may show words which are no text: images, and outlines of the size of letters.

import CPoppler
import PageModel

/// A part of a page that is to be recognised.
package struct Picture {
    package var box: PageBox
    /// The pixels of its finest image in one of the page; 1 for outlines.
    package var density: Double
}

/// Lengths are in points.
private enum Rules {
    /// Marks that are closer belong to one picture.
    static let cellSide: Double = 8
    /// The heights of legible letters.
    static let letterHeights: ClosedRange<Double> = 2.5...100
    /// Around outlines. Recognition drops letters that touch the edge.
    static let margin: Double = 4
    /// Beyond this number, all pictures of a page are read as one.
    static let pictureLimit: Int = 8
    /// Cells along a side of the page.
    static let cellLimit: Double = 400
}

extension PageDrawing {
    /// The share of the page that images cover, 0...1.
    package var imageShare: Double {
        min(marks.reduce(0) { $0 + ($1.kind == PDF_MARK_IMAGE ? sheet.share(in: PageBox($1.box)) : 0) }, 1)
    }

    /// From top to bottom. They do not overlap.
    package var pictures: [Picture] {
        guard hasAllMarks else { return [Picture(box: sheet, density: 1)] }
        let candidates = marks.filter {
            let isOfLetterHeight = Rules.letterHeights.contains(PageBox($0.box).height / point)
            return $0.kind == PDF_MARK_IMAGE || $0.kind == PDF_MARK_OUTLINE && isOfLetterHeight
        }
        var found: [Picture] = []
        for cluster in clusters(of: candidates) {
            let box = cluster.reduce(PageBox(cluster[0].box)) { $0.union(PageBox($1.box)) }
            let hasOutlines = formWord(cluster.filter { $0.kind == PDF_MARK_OUTLINE })
            let density = cluster.reduce(hasOutlines ? 1 : 0) { max($0, $1.density) }
            let margin = hasOutlines ? Rules.margin * point : 0
            if density > 0 {
                found.append(Picture(box: box.grown(margin, margin).intersection(sheet), density: density))
            }
        }
        var pictures: [Picture] = []
        for var picture in found {
            while let index = pictures.firstIndex(where: {
                found.count > Rules.pictureLimit || $0.box.intersection(picture.box).area > 0
            }) {
                let other = pictures.remove(at: index)
                picture = Picture(box: picture.box.union(other.box), density: max(picture.density, other.density))
            }
            pictures.append(picture)
        }
        return pictures.filter { $0.box.area > 0 }.sorted { $0.box.top < $1.box.top }
    }

    /// Whether some outlines are neighbours in a row, as the letters of a word are.
    private func formWord(_ outlines: [pdf_mark]) -> Bool {
        let boxes = outlines.map { PageBox($0.box) }
        func follows(_ next: PageBox, _ last: PageBox) -> Bool {
            let (shared, size) = (last.grown(last.height, last.width).intersection(next), last.union(next))
            let isLevel = shared.width > 0 && shared.height > size.height / 2
            return isLevel && last.intersection(next).width < next.width / 2
        }
        return zip(boxes, boxes.dropFirst()).contains { follows($1, $0) }
    }

    /// The marks whose cells touch, group by group.
    private func clusters(of marks: [pdf_mark]) -> [[pdf_mark]] {
        guard !marks.isEmpty else { return [] }
        let side = max(Rules.cellSide * point, max(sheet.width, sheet.height) / Rules.cellLimit)
        let columnCount = Int(sheet.width / side) + 1
        var owners = [Int?](repeating: nil, count: columnCount * (Int(sheet.height / side) + 1))
        var parents = Array(marks.indices)
        func root(of index: Int) -> Int {
            var own = index
            while parents[own] != own { (parents[own], own) = (parents[parents[own]], parents[own]) }
            return own
        }
        for (index, mark) in marks.enumerated() {
            let box = PageBox(mark.box).grown(side / 2, side / 4).intersection(sheet)
            guard box.area > 0 else { continue }
            for row in Int(box.top / side)...Int(box.bottom / side) {
                for cell in row * columnCount + Int(box.left / side)...row * columnCount + Int(box.right / side) {
                    if let other = owners[cell] { parents[root(of: other)] = root(of: index) }
                    owners[cell] = index
                }
            }
        }
        return Dictionary(grouping: marks.indices, by: root).sorted { $0.key < $1.key }.map { $1.map { marks[$0] } }
    }
}
