// The result of `node adapt` as text and as JSON.

import Adaptation
import ClusterModel
import Operations
import Results
import Terminal

extension AdaptReport {
    /// How many unused pages, and lines for each reason, the text names.
    private static let exampleCount: (pages: Int, lines: Int) = (10, 3)

    var text: String {
        let installed: [String] =
            path.map { ["Installed \($0). Use it with --language \(name) --quality \(quality)."] } ?? []
        return [materialLines, scoreLines, installed].filter { !$0.isEmpty }
            .map { $0.map { HumanText.printable($0) + "\n" }.joined() }.joined(separator: "\n")
    }

    private var materialLines: [String] {
        guard trainingPages.count + heldOutPages.count + unusedPages.count > 0 else { return [] }
        var lines: [String] = [
            "Pages: \(trainingPages.count) for training, \(heldOutPages.count) held out, \(unusedPages.count) unused"
        ]
        lines += unusedPages.prefix(Self.exampleCount.pages).map { "  \($0.page): \($0.reason)" }
        var isAbridged: Bool = unusedPages.count > Self.exampleCount.pages
        let partial: Int = unusedLines.count(where: \.line.isPartlyUsed)
        if let wordCount { lines.append("Handwriting: \(HumanText.count(wordCount, "different word")) learnt") }
        if lineCount > 0 {
            lines.append(
                "Lines: \(lineCount - unusedLines.count) usable, \(partial) usable in part, \(unusedLines.count - partial) unusable"
            )
        }
        for reason in LineOmission.Reason.allCases {
            let found = unusedLines.filter { $0.line.reason == reason }
            guard !found.isEmpty else { continue }
            lines.append("  \(found.count) \(explanation(of: reason))")
            lines += found.prefix(Self.exampleCount.lines).map {
                "    \(HumanText.tail($0.page, width: 40)), line \($0.line.number): \($0.line.text)"
            }
            isAbridged = isAbridged || found.count > Self.exampleCount.lines
        }
        return lines + (isAbridged ? ["--json lists all of them."] : [])
    }

    private func explanation(of reason: LineOmission.Reason) -> String {
        let reference: String = labels == .reader ? "the fallback engine's answer" : "the transcription"
        return switch reason {
        case .unmatched: "not found in \(reference)"
        case .differentWords: "with words that cannot be aligned with \(reference)"
        case .unknownCharacters:
            "with characters that \(base) lacks: \(unknownCharacters.map(String.init).joined(separator: " "))"
        case .lowConfidence: "with low-confidence words"
        case .tooShort: "too short"
        case .notCut: "not horizontal, or beyond the size limit of a page"
        }
    }

    private var scoreLines: [String] {
        guard let before, let after else { return [] }
        var table = TextTable([.text("Held-out pages"), .number(base), .number(name)])
        if let old = before.errors, let new = after.errors {
            let noun: String = labels == .reader ? "differences" : "errors"
            table.add(["Character \(noun)"] + [old, new].map { HumanText.percent($0.characterErrorRate) })
            table.add(["Word \(noun)"] + [old, new].map { HumanText.percent($0.wordErrorRate) })
        } else {
            table.add(["Confidence"] + [before, after].map { HumanText.rate($0.confidence) })
        }
        guard labels != .transcriptions else { return table.lines }
        let proxy: String = labels == .reader ? "agreement with the fallback engine" : "confidence"
        return table.lines + ["The gain cannot be measured without transcriptions: \(proxy) is not accuracy."]
    }

    var json: JSONValue {
        func value(_ score: HeldOutScore?) -> JSONValue {
            score.map { .object([("confidence", .double($0.confidence))] + ($0.errors?.members ?? [])) } ?? .null
        }
        let pages: [JSONValue] = unusedPages.map { .object([("page", .text($0.page)), ("reason", .text($0.reason))]) }
        let lines: [JSONValue] = unusedLines.map { page, line in
            .object([
                ("page", .text(page)), ("line", JSONValue(line.number)), ("text", .text(line.text)),
                ("reason", .text(line.reason.rawValue)), ("partly_used", .bool(line.isPartlyUsed)),
            ])
        }
        let members: [(String, JSONValue)] = [
            ("name", .text(name)), ("base", .text(base)), ("installed", .bool(path != nil)), ("path", JSONValue(path)),
            ("labels", .text(labels.rawValue)), ("gain_measured", .bool(labels == .transcriptions && after != nil)),
            ("before", value(before)), ("after", value(after)),
            ("training_pages", .array(trainingPages.map(JSONValue.text))),
            ("held_out_pages", .array(heldOutPages.map(JSONValue.text))),
            ("lines", JSONValue(lineCount)), ("characters", JSONValue(characterCount)),
            ("handwritten_words", JSONValue(wordCount)),
            ("unused_pages", .array(pages)), ("unused_lines", .array(lines)),
            ("unknown_characters", .text(String(unknownCharacters))),
        ]
        return .object(members + (problem.map { [$0.member] } ?? []))
    }
}
