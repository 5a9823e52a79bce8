// How a model is asked for a page, and the presets for well-known models (docs/guides/fallback-engines.md#presets).
//
// OCR models are trained on fixed prompts, so those are quoted exactly (see NOTICE).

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

    /// As `build_page_query` in allenai/olmocr, olmocr/pipeline.py.
    package static let olmOCR = ChatDialect(
        prompt: """
            Attached is one page of a document that you must process. Just return the plain text representation of this \
            document as if you were reading it naturally. Convert equations to LateX and tables to HTML.
            If there are any figures or charts, label them with the following markdown syntax ![Alt text describing the \
            contents of the figure](page_startx_starty_width_height.png)
            Return your output as markdown, with a front matter section on top specifying values for the \
            primary_language, is_rotation_valid, rotation_correction, is_table, and is_diagram parameters.
            """,
        isPromptFirst: true, imageSidePixels: 1_288, answerTokenCount: 8_000, fields: ["temperature": "0.1"],
        answerFormat: .markdown)

    /// As in vLLM's recipe and PaddleX's pipeline. The model takes 1,003,520 pixels, which a page twice as long as wide has
    /// at about this size.
    package static let paddleOCRVL = ChatDialect(prompt: "OCR:", imageSidePixels: 1_400, answerTokenCount: 4_096)

    /// As `DotsOCRParser` in rednote-hilab/dots.ocr. Its plain text prompt is not used, because it drops page headers and
    /// footers. The model takes 3,360 × 3,360 pixels.
    package static let dotsOCR = ChatDialect(
        prompt: """
            <|img|><|imgpad|><|endofimg|>Please output the layout information from the PDF image, including each layout \
            element's bbox, its category, and the corresponding text content within the bbox.

            1. Bbox format: [x1, y1, x2, y2]

            2. Layout Categories: The possible categories are ['Caption', 'Footnote', 'Formula', 'List-item', \
            'Page-footer', 'Page-header', 'Picture', 'Section-header', 'Table', 'Text', 'Title'].

            3. Text Extraction & Formatting Rules:
                - Picture: For the 'Picture' category, the text field should be omitted.
                - Formula: Format its text as LaTeX.
                - Table: Format its text as HTML.
                - All Others (Text, Title, etc.): Format their text as Markdown.

            4. Constraints:
                - The output text must be the original text from the image, with no translation.
                - All layout elements must be sorted according to human reading order.

            5. Final Output: The entire output must be a single JSON object.

            """,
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

    /// Everything that affects the answer to a given image, as stable text.
    var fingerprint: String {
        let settings: [String] = [String(isPromptFirst), imageDetail ?? "", answerFormat.rawValue, prompt]
        return (requestFields.map { "\($0.key)=\($0.value)" }.sorted() + settings).joined(separator: "\n")
    }
}
