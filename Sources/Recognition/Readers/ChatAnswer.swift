// What of a model's answer is the text of a page. Models refuse, stop in the middle, get stuck, and answer with something else:
// none of that is ever taken for a text.

internal import ClusterModel

enum ChatAnswer {
    /// What a model is to say of an empty page.
    static let blank = "[BLANK]"
    /// A refusal is short and says so at once.
    private static let refusalCount = 400
    private static let refusalStartCount = 80
    /// The letters by which a sentence of the prompt is recognised. Fewer may be in an answer by chance.
    private static let promptLetterCounts: ClosedRange<Int> = 20...40

    /// Finish reasons of a model that ran out of tokens, and of one that its server stopped.
    private static let lengthReasons: Set<String?> = ["length", "max_tokens", "model_length"]
    private static let stoppedReasons: Set<String?> = ["", "repetition"]
    /// Finish reasons of a server that fails or shuts down.
    private static let faultReasons: Set<String?> = ["abort", "error"]

    /// The text of the page; empty for a blank one.
    static func text(
        of completion: ChatCompletion, prompt: String, format: ChatDialect.AnswerFormat
    ) throws(ReaderFailure) -> String {
        guard let choice = completion.choices.first, !faultReasons.contains(choice.finishReason) else {
            throw ReaderFailure(.fault, "the server did not finish its answer", isOfReader: true)
        }
        guard choice.message.content.utf8.count <= ReaderLimits.textByteCount else { throw .textTooLong }
        let answer = plain(choice.message.content)
        if let refusal = choice.message.refusal, !refusal.isEmpty { throw ReaderFailure(.refused, refusal) }
        if let reason = choice.finishReason, reason.hasPrefix("content_filter") {
            throw ReaderFailure(.refused, "the service blocked the page (\(reason))")
        }
        if isRefusal(answer) { throw ReaderFailure(.refused, answer) }
        let isTooLong = lengthReasons.contains(choice.finishReason)
        let isCut = isTooLong || stoppedReasons.contains(choice.finishReason)
        if Repetition.isStuck(answer.trimmed, isCut: isCut) {
            throw ReaderFailure(.loop, "the model repeats itself: \(answer.suffix(60))")
        }
        if isCut {
            let cause = isTooLong ? "raise answer_tokens, or the server's context" : "the server stopped the model"
            throw ReaderFailure(.cut, "the response is truncated after \(answer.count) characters: \(cause)")
        }
        guard !answer.allSatisfy(\.isWhitespace) else { throw ReaderFailure(.badAnswer, "an empty answer") }
        let text = try AnswerText.page(from: answer, format: format)
        if isOfPrompt(text, prompt) { throw ReaderFailure(.foreign, "the model repeats the prompt") }
        return text == blank ? "" : text
    }

    /// Without what a model thought before, and without the fence of a block of code.
    private static func plain(_ content: String) -> String {
        // Some servers begin the thought themselves: only its end stands in the answer then.
        var text = trimmed(content[(content.ranges(of: "</think>").last?.upperBound ?? content.startIndex)...])
        let fence = "```"
        if text.hasPrefix(fence), text.hasSuffix(fence), let line = text.firstIndex(where: \.isNewline) {
            let end = text.index(text.endIndex, offsetBy: -fence.count)
            if line < end { text = trimmed(text[line..<end]) }
        }
        return text
    }

    /// Keeps tabs at either end, which may stand for empty cells.
    private static func trimmed(_ text: Substring) -> String {
        func isKept(_ character: Character) -> Bool { character == "\t" || !character.isWhitespace }
        guard let first = text.firstIndex(where: isKept), let last = text.lastIndex(where: isKept) else { return "" }
        return String(text[first...last])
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

    /// Whether a text is a part of the prompt, or contains one of its sentences.
    private static func isOfPrompt(_ text: String, _ prompt: String) -> Bool {
        func letters(_ text: some StringProtocol) -> [Character] { Array(text.lowercased().filter(\.isLetter)) }
        let (answered, asked) = (letters(text), letters(prompt))
        let least: Int = promptLetterCounts.lowerBound
        if !answered.isEmpty, answered.count >= min(least, asked.count), asked.contains(answered) { return true }
        return ([prompt[...]] + prompt.split { $0.isNewline || ".!?".contains($0) }).contains { sentence in
            let start = letters(sentence).prefix(promptLetterCounts.upperBound)
            return start.count >= least && answered.contains(start)
        }
    }
}
