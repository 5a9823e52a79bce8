// How a model is asked for a page, and the presets for well-known models (docs/guides/fallback-engines.md#presets).
//
// The prompts are our own, and ask for what `AnswerText` parses. Only task keywords, control tokens and field names are the
// models'. A model that was trained on one long prompt does best with that one, so its preset says where to find it.

/// The prompt, image size, request fields and answer format of one model or service.
package struct ChatDialect: Hashable, Sendable {
    /// The markup of an answer. Tables are converted in all of them.
    package enum AnswerFormat: String, Hashable, Sendable {
        case text, markdown
        /// A JSON array of layout elements, each with Markdown or HTML in `text`.
        case layout
    }

    /// "{language}" is replaced by the job's language.
    package var prompt = ChatDialect.standardPrompt
    /// Where the model's publisher keeps a prompt that should replace `prompt`; nil if there is none, or the user chose one.
    package var publisherPromptSource: String?
    /// Whether the prompt precedes the image in the message.
    package var isPromptFirst = false
    /// Longer side of the image in pixels. Smaller pages are not enlarged.
    package var imageSidePixels = 2_048
    /// OpenAI's `detail` of the image; nil sends none.
    package var imageDetail: String?
    package var answerTokenCount = 8_192
    /// The request field that carries `answerTokenCount`.
    package var answerTokenField = "max_tokens"
    /// Further request fields, each value as JSON. They take precedence over `answerTokenField`.
    package var fields: [String: String] = ["temperature": "0"]
    /// Request fields that are never sent.
    package var omittedFields: Set<String> = []
    package var answerFormat = AnswerFormat.text

    package static let standardPrompt = """
        Transcribe all printed, typed and handwritten text of this page exactly as it stands (language: {language}).
        Keep spelling, line breaks and reading order. Read running text column by column. Write a table row by row, as a \
        Markdown table.
        Answer with the text alone: no comments, no other Markdown. If the page has no text, answer [BLANK].
        """

    /// For a general vision model on vLLM, Ollama or llama.cpp.
    package static let standard = ChatDialect()

    /// The request settings are those of `build_page_query` in allenai/olmocr, olmocr/pipeline.py.
    package static let olmOCR: ChatDialect = ChatDialect(
        prompt: """
            Fill in this template for the scan, replacing each part in parentheses:
            ---
            primary_language: (two-letter code, or null for a blank page)
            is_rotation_valid: (True if the scan is upright, otherwise False)
            rotation_correction: (clockwise degrees that make it upright: 0, 90, 180 or 270)
            is_table: (True or False)
            is_diagram: (True or False)
            ---
            (every printed or handwritten word, spelled as it stands, in Markdown with <table> markup and LaTeX where needed)
            """,
        publisherPromptSource:
            "build_no_anchoring_v4_yaml_prompt in olmocr/prompts/prompts.py of github.com/allenai/olmocr",
        isPromptFirst: true, imageSidePixels: 1_288, answerTokenCount: 8_000, fields: ["temperature": "0.1"],
        answerFormat: .markdown)

    /// As in vLLM's recipe and PaddleX's pipeline. The model takes 1,003,520 pixels, which a page twice as long as wide has
    /// at about this size.
    package static let paddleOCRVL = ChatDialect(prompt: "OCR:", imageSidePixels: 1_400, answerTokenCount: 4_096)

    /// The request settings are those of `DotsOCRParser` in rednote-hilab/dots.ocr. It is asked for a layout, because its
    /// plain text omits page headers and footers. The model takes 3,360 × 3,360 pixels, and its control tokens place the image.
    package static let dotsOCR: ChatDialect = ChatDialect(
        prompt: """
            <|img|><|imgpad|><|endofimg|>Transcribe this scan block by block, column by column, as a JSON array like this one:
            [{"bbox": [90, 40, 610, 75], "category": "Title", "text": "# Markdown, with $LaTeX$ for mathematics"},
             {"bbox": [90, 95, 610, 380], "category": "Table", "text": "<table><tr><td>A cell</td></tr></table>"},
             {"bbox": [90, 400, 610, 720], "category": "Picture"}]
            The numbers are a block's left, top, right and bottom edges in pixels. An ordinary paragraph is "Text".
            Keep the spelling, and include running heads, page numbers and notes. For a blank page, answer [].
            """,
        publisherPromptSource:
            "<|img|><|imgpad|><|endofimg|> followed by prompt_layout_all_en in dots_ocr/utils/prompts.py of github.com/rednote-hilab/dots.ocr",
        imageSidePixels: 3_360, answerTokenCount: 16_384, answerTokenField: "max_completion_tokens",
        fields: ["temperature": "0.1", "top_p": "1.0"], answerFormat: .layout)

    /// As in vLLM's recipe; `vllm_xargs` prevents loops, except of table cells. The model cuts a page into up to 2 × 3 tiles
    /// of 640 pixels, which share its context of 8,192 tokens with the answer.
    package static let deepSeekOCR = ChatDialect(
        prompt: "Free OCR.", imageSidePixels: 1_920, answerTokenCount: 7_000,
        fields: [
            "temperature": "0", "skip_special_tokens": "false",
            "vllm_xargs": #"{"ngram_size":30,"whitelist_token_ids":[128821,128822],"window_size":90}"#,
        ], answerFormat: .markdown)

    /// Reasoning models reject `max_tokens` and `temperature`. The limit includes reasoning, and is the most that GPT-4o
    /// accepts. With high detail, the service scales images to fit 2,048 × 2,048 pixels.
    package static let openAI = ChatDialect(
        imageSidePixels: 2_048, imageDetail: "high", answerTokenCount: 16_384,
        answerTokenField: "max_completion_tokens", fields: [:], answerFormat: .markdown)

    /// Google advises against lowering the temperature. Thinking is billed, counts towards the limit, and cannot be turned
    /// off in all models. The service scales images to fit 3,072 × 3,072 pixels.
    package static let gemini = ChatDialect(
        imageSidePixels: 3_072, answerTokenCount: 16_384, fields: ["reasoning_effort": #""low""#],
        answerFormat: .markdown)

    /// The fields of a request besides the model and the messages, each value as JSON.
    var requestFields: [String: String] {
        fields.merging([answerTokenField: String(answerTokenCount)]) { explicit, _ in explicit }
            .filter { !omittedFields.contains($0.key) }
    }

    /// The request that may avoid a failure of this one; nil if there is none.
    func retrying(after failure: ReaderFailure.Kind) -> ChatDialect? {
        var next: ChatDialect = self
        if failure == .loop {
            // A loop seldom comes back when the model may choose more freely. Without a temperature it does so anyway.
            if let temperature = fields["temperature"].flatMap(Double.init), temperature < Self.retryTemperature {
                next.fields["temperature"] = String(Self.retryTemperature)
            }
            return next
        }
        guard failure == .missingTags else { return nil }
        // For vLLM and llama.cpp. Hosted services reject these fields, so they are not sent from the start.
        let tags: [String] = AnswerTable.otslTags.sorted() + ["doctag", "/doctag", "text", "/text"]
        next.fields["skip_special_tokens"] = "false"
        next.fields["preserved_tokens"] = "[" + tags.map { "\"<\($0)>\"" }.joined(separator: ",") + "]"
        return next
    }

    private static let retryTemperature: Double = 0.4

    /// Everything that affects the answer to a given image, as stable text.
    var fingerprint: String {
        let settings: [String] = [String(isPromptFirst), imageDetail ?? "", answerFormat.rawValue, prompt]
        return (requestFields.map { "\($0.key)=\($0.value)" }.sorted() + settings).joined(separator: "\n")
    }
}
