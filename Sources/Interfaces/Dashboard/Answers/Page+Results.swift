// Builds the dashboard's answer about a page from its job and result.

import ClusterModel
import FoundationEssentials
import PageFormats
import PageModel
import Reports
import Results

extension PageAnswer {
    /// Throws `OperationError` for a page that the job does not have, and for a result that cannot be read.
    package init(_ line: JobLine, _ record: Result<ExportRecord, any Error>, page wanted: Int?) throws {
        let first = line.firstPage ?? 1
        guard case .success(let record) = record else {
            throw OperationError("the result of the job cannot be read", kind: .unavailable)
        }
        guard record.outcome == .done, let result = record.result else {
            self.init(
                job: line.row, outcome: line.stateName, language: line.part.language,
                page: wanted ?? first, firstPage: first, lastPage: line.lastPage ?? first)
            return
        }
        try self.init(line, result, firstPage: first, page: wanted)
    }

    /// One page of a result.
    package init(_ line: JobLine, _ result: JobResult, firstPage first: Int, page wanted: Int?) throws {
        let last = first + result.pages.count - 1
        let number = wanted ?? first
        guard (first...last).contains(number) else {
            throw OperationError(
                "the job covers pages \(first) to \(last), not \(number)",
                hint: "the file's other pages belong to other jobs", kind: .notFound)
        }
        let page = result.pages[number - first]
        self.init(
            job: line.row, outcome: line.stateName, language: page.findings?.language ?? line.part.language,
            page: number,
            firstPage: first, lastPage: last, text: page.text, confidence: page.confidence, width: page.width,
            height: page.height, rotation: page.rotationDegrees, skew: page.findings?.skewDegrees ?? 0,
            words: Self.words(result, at: number - first),
            damage: page.notes.damage, isElsewhere: !result.isWhole)
        pageCount = result.filePageCount ?? last
        if let stored = page.stored { locateWords(of: stored) }
        if let reading = page.notes.fallbackReading, reading.isKept { reader = reading.reader }
        hasUnreadInk = page.notes.hasUnreadInk
        tables = PageTable.all(in: page.text).map { TableLines(firstLine: $0.firstLine, rowCount: $0.rows.count) }
    }

    private mutating func locateWords(of stored: StoredPage) {
        // The image is shown upright, also where the outputs have the coordinates of the file.
        var placement: PagePlacement = stored.geometry.output
        if placement.isRotated {
            (width, height) = (stored.page.width, stored.page.height)
            placement = PagePlacement(width: width, height: height)
        }
        words = stored.page.positionedWords.map { word, position in
            let (left, top, right, bottom) = placement.box(word.box)
            return WordBox(
                text: word.text, confidence: (word.confidence * 100).rounded() / 100, box: [left, top, right, bottom],
                line: position.line, block: position.block, table: position.cell?.table, row: position.cell?.row,
                column: position.cell?.column)
        }
    }

    /// The words of a page that a release up to 0.4 has stored: a line with an array for each page.
    private static func words(_ result: JobResult, at index: Int) -> [WordBox]? {
        guard let output = result.output(.words) else { return nil }
        let lines = output.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        guard index < lines.count, let words = try? JSONDecoder().decode([WordBox].self, from: Data(lines[index]))
        else { return nil }
        return words.filter { $0.box.count == 4 }
    }
}
