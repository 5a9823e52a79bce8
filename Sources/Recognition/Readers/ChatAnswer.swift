// What of a model's answer is the text of a page. Models refuse, stop in the middle, get stuck, and answer with something else:
// none of that is ever taken for a text.

internal import ClusterModel

enum ChatAnswer {
    /// What a model is to say of an empty page.
    static let blank = "[BLANK]"
    /// A refusal is short and says so at once.
    private static let refusalCount = 400
    private static let refusalStartCount = 80
    /// So much of the prompt in an answer is no chance.
    private static let promptCount = 40

    /// The text of the page; empty for a blank one.
    static func text(of completion: ChatCompletion, prompt: String) throws(ReaderFailure) -> String {
        guard let choice = completion.choices.first else {
            throw ReaderFailure(.badAnswer, "an answer without a choice")
        }
        let text = plain(choice.message.content)
        let refusal = choice.message.refusal.flatMap { $0.isEmpty ? nil : $0 }
        if refusal != nil || choice.finishReason == "content_filter" || isRefusal(text) {
            throw ReaderFailure(.refused, refusal ?? (text.isEmpty ? "content filter" : text))
        }
        if Repetition.isStuck(text) {
            throw ReaderFailure(.loop, "the model repeats itself: \(text.suffix(60))")
        }
        if choice.finishReason == "length" {
            throw ReaderFailure(
                .cut,
                "the response is truncated after \(text.count) characters: raise answer_tokens, or the server's context"
            )
        }
        guard !text.isEmpty else { throw ReaderFailure(.badAnswer, "an empty answer") }
        guard text.utf8.count <= ReaderLimits.textByteCount else {
            throw ReaderFailure(.badAnswer, "the text has more than \(ReaderLimits.textByteCount >> 20) MiB")
        }
        if isOfPrompt(text, prompt) { throw ReaderFailure(.foreign, "the model repeats the prompt") }
        guard text != blank else { return "" }
        return text.split(whereSeparator: \.isNewline).map { $0.trimmed }
            .filter { !$0.isEmpty }.joined(separator: "\n")
    }

    /// Without what a model thought before, and without the fence of a block of code.
    private static func plain(_ content: String) -> String {
        var text = content.trimmed
        // Some servers begin the thought themselves: only its end stands in the answer then.
        if let end = text.ranges(of: "</think>").last {
            text = text[end.upperBound...].trimmed
        }
        let fence = "```"
        if text.hasPrefix(fence), text.hasSuffix(fence), let line = text.firstIndex(where: \.isNewline) {
            let end = text.index(text.endIndex, offsetBy: -fence.count)
            if line < end { text = text[line..<end].trimmed }
        }
        return text
    }

    private static func isRefusal(_ text: String) -> Bool {
        guard text.count < refusalCount else { return false }
        let start = text.prefix(refusalStartCount).lowercased().replacing("’", with: "'")
        let words =
            #/\bi'?m sorry\b|\bi am sorry\b|\b(?:i'?m|i am) unable\b|\bi (?:cannot|can't) (?:help|assist|transcribe|read)\b|\bas an ai\b/#
        if start.firstMatch(of: words) != nil { return true }
        // A short letter may begin with a regret, too: a refusal also speaks of the picture, or of reading it.
        let whole = text.lowercased().replacing("’", with: "'")
        let regret =
            #/^(?:sorry|unfortunately|apologies|i apologi[sz]e|i'm afraid|i (?:cannot|can't|could not|couldn't)|unable to|(?:es )?tut mir leid|leider|ich kann|(?:je suis )?désolé|je ne peux|lo siento|no puedo|mi dispiace|non posso|desculpe)/#
        let subject =
            #/\b(?:im+ag(?:e[nms]?|ine)|scan|text[eo]?|testo|bild|transcri\w+|i?l?legible|read|lesen|lire|leer|leggere)\b/#
        if whole.contains(regret), whole.contains(subject.wordBoundaryKind(.simple)) { return true }
        let verdict =
            #/^(?:the|this) (?:\w+ )?(?:image|scan|picture|text)\b.{0,40}\b(?:too (?:blurr|dark|faint|small|low)|illegible|unreadable|not (?:legible|readable))|^(?:there is )?no (?:\w+ )?text\b|^\W*(?:illegible|unreadable)\W*$/#
        return whole.contains(verdict)
    }

    /// Whether an answer holds a good part of the prompt's own words.
    private static func isOfPrompt(_ text: String, _ prompt: String) -> Bool {
        func letters(_ text: some StringProtocol) -> String { String(text.lowercased().filter(\.isLetter)) }
        let start = letters(prompt.prefix(4 * promptCount)).prefix(promptCount)
        return start.count == promptCount && letters(text.prefix(4_000)).contains(start)
    }
}
