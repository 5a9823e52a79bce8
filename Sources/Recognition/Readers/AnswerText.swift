// Turns a model's answer into the text of a page: no metadata, no markup, and tables as tab-separated rows.
//
// Invariant: tabs occur only in tables, and one empty line separates paragraphs and tables.

internal import ClusterModel
import FoundationEssentials

enum AnswerText {
    private static let paragraphBreak: String = "\u{2029}"
    private static let blockTags: Set<Substring> = [
        "p", "div", "center", "hr", "li", "ul", "ol", "h1", "h2", "h3", "h4", "h5", "h6",
    ]
    private static let inlineTags: Set<Substring> = [
        "b", "strong", "i", "em", "u", "s", "del", "sup", "sub", "small", "span", "font", "a", "img", "html", "body",
    ]
    /// What DeepSeek-OCR calls the blocks that it locates.
    private static let blockLabels: Set<Substring> = [
        "text", "title", "sub_title", "table", "table_caption", "table_footnote", "image", "image_caption", "equation",
    ]
    /// A server that keeps special tokens also sends the one with which the model ends.
    private static let endTokens: [String] = [
        "<｜end▁of▁sentence｜>", "<|end_of_text|>", "<|endoftext|>", "<|im_end|>", "<end_of_utterance>",
    ]

    /// The page's text; empty if the answer has nothing but metadata and pictures.
    static func page(from answer: String, format: ChatDialect.AnswerFormat) throws(ReaderFailure) -> String {
        var text: String = try withoutFrontMatter(withoutDocTags(withoutSpecialTokens(answer)))
        if format == .layout { text = try joinedElements(text) }
        if format != .text { text = AnswerList.marked(text) }
        var lines: [String] = []
        var prose = ""
        var tokens: ArraySlice<MarkupToken> = MarkupToken.tokens(of: text)[...]
        while let token = tokens.first {
            if let table = try AnswerTable.take(from: &tokens) {
                lines += try self.lines(of: prose, isMarkdown: format != .text) + table.lines()
                prose = ""
            } else {
                prose += token.tag == "/otsl" ? paragraphBreak[...] : token.source
                tokens.removeFirst()
            }
        }
        lines += try self.lines(of: prose, isMarkdown: format != .text)
        return lines.split(separator: "").map { $0.joined(separator: "\n") }.joined(separator: "\n\n")
    }

    private static func lines(of prose: String, isMarkdown: Bool) throws(ReaderFailure) -> [String] {
        var rest: ArraySlice<Substring> = prose.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)[
            ...]
        var lines: [String] = []
        while let line = rest.first {
            if let table = AnswerTable.take(from: &rest) {
                lines += try table.lines()
                continue
            }
            rest.removeFirst()
            if line.trimmed.isEmpty { lines.append("") }
            let text: String = isMarkdown ? withoutInlineMarkup(withoutBlockMarkup(line.trimmed)) : String(line)
            lines += text.replacing("\t", with: " ").split(separator: paragraphBreak, omittingEmptySubsequences: false)
                .map { $0.split(whereSeparator: \.isNewline).map(\.trimmed).filter { !$0.isEmpty } }.joined(separator: [
                    ""
                ])
        }
        return lines
    }

    // MARK: Models

    /// Removes olmOCR's metadata. Like olmOCR's own pipeline, it does not trust the text of a page that is not upright.
    private static func withoutFrontMatter(_ text: String) throws(ReaderFailure) -> String {
        guard text.hasPrefix("---") else { return text }
        let lines: [Substring] = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        guard let end = lines.dropFirst().firstIndex(where: { $0.trimmed == "---" }) else { return text }
        let entries: [String] = lines[1..<end].map { $0.lowercased().filter { !$0.isWhitespace } }
        guard entries.contains(where: { $0.hasPrefix("primary_language:") }) else { return text }
        guard !entries.contains("is_rotation_valid:false") else {
            throw ReaderFailure(.badAnswer, "the model says that the page is not upright: use --rotate-pages")
        }
        return lines[(end + 1)...].joined(separator: "\n")
    }

    /// Removes end tokens, and the labels and boxes that DeepSeek-OCR writes for a prompt with `<|grounding|>`.
    private static func withoutSpecialTokens(_ answer: String) -> String {
        let text: String = endTokens.reduce(answer) { $0.replacing($1, with: "") }
        guard text.contains("<|ref|>") else { return text }
        return text.replacing(#/<\|ref\|>([^<]*)<\|/ref\|>\s*<\|det\|>[^<]*<\|/det\|>/#) { match -> Substring in
            blockLabels.contains(match.output.1) ? "" : match.output.1
        }
    }

    /// Turns Docling's DocTags into paragraphs and OTSL tables. Throws if the server has kept only their locations.
    private static func withoutDocTags(_ text: String) throws(ReaderFailure) -> String {
        guard text.contains("<doctag>") || text.contains("><loc_") else { return text }
        guard ["doctag>", "</text>", "<nl>"].contains(where: { text.contains($0) }) else {
            throw ReaderFailure(.missingTags, "the server removes the model's tags: start llama.cpp with --special")
        }
        return text.replacing(#/<(/?\w+)>/#) { match -> Substring in
            AnswerTable.otslTags.contains(String(match.output.1)) ? match.output.0 : "\n\n"
        }
    }

    /// The texts of dots.ocr's layout elements, which are in reading order. Other prompts make it answer without JSON.
    private static func joinedElements(_ text: String) throws(ReaderFailure) -> String {
        struct Element: Decodable {
            let category: String
            let text: String?
        }
        guard text.contains("\"category\""), let start = text.firstIndex(where: { $0 == "[" || $0 == "{" }) else {
            return text.filter { !$0.isWhitespace } == "[]" ? "" : text
        }
        let json: String = text[start] == "{" ? "[\(text[start...])]" : String(text[start...])
        guard let elements = try? JSONDecoder().decode([Element].self, from: Data(json.utf8)) else {
            throw ReaderFailure(
                .badAnswer, "not a JSON array of layout elements (see answer_format): \(text.prefix(80))")
        }
        return elements.compactMap(\.text).joined(separator: "\n\n")
    }

    // MARK: Markdown

    /// Removes heading marks, rules and code fences. List markers stay, because the page has them too.
    private static func withoutBlockMarkup(_ line: String) -> String {
        if line.hasPrefix("```") || line == "---" { return paragraphBreak }
        let marks: Substring = line.prefix { $0 == "#" }
        let rest: Substring = line[marks.endIndex...]
        return (1...6).contains(marks.count) && rest.hasPrefix(" ") ? paragraphBreak + rest + paragraphBreak : line
    }

    /// Removes pictures, link targets, emphasis, tags and escapes. Underscores and unpaired asterisks stay: on a page they are
    /// blanks, footnote marks and birth signs.
    static func withoutInlineMarkup(_ line: String) -> String {
        var text: String = line
        if text.contains("](") {
            text.replace(#/!\[[^\[\]]*\]\([^()]*\)/#, with: "")
            text.replace(#/\[([^\[\]]*)\]\((?:https?:|mailto:)[^()]*\)/#) { $0.output.1 }
        }
        if text.utf8.count(where: { $0 == UInt8(ascii: "*") }) > 1 {
            text.replace(#/(^|[^*\\\w])(\*{1,3})([^*\s\\]|[^*\s][^*]*[^*\s\\])\2(?![*\w])/#) {
                $0.output.1 + $0.output.3
            }
        }
        // Without its tags, a raised or deleted number would become part of its neighbour.
        if text.contains("<") {
            text.replace(#/(\d)<sup>(?=[-+−]?\d)/#) { $0.output.1 + "^" }
            text.replace(#/(\d)</?(?:sup|sub|del|s)>(?=\d)/#) { $0.output.1 + " " }
        }
        text = MarkupToken.tokens(of: text).map(withoutTag).joined()
        if text.contains("\\") { text.replace(#/\\([*_#|$.!<>~`+\-])/#) { $0.output.1 } }
        return MarkupToken.decoded(text)
    }

    /// A line break or nothing for a known tag. Anything else, such as `<illegible>`, is text.
    static func withoutTag(_ token: MarkupToken) -> String {
        guard let name = token.tag?.trimmingPrefix("/") else { return String(token.source) }
        if name == "br" { return "\n" }
        return blockTags.contains(name) ? paragraphBreak : inlineTags.contains(name) ? "" : String(token.source)
    }
}
