// OpenAI's chat completions as vLLM, Ollama, llama.cpp's server and hosted services speak them: as much as is needed here.

import FoundationEssentials

/// A request for the text of one page.
struct ChatRequest {
    private struct Message: Encodable {
        let role: String
        let content: [Part]
    }

    private struct Part: Encodable {
        struct Image: Encodable {
            let url: String
            let detail: String?
        }

        let type: String
        var text: String?
        var image: Image?

        private enum CodingKeys: String, CodingKey { case type, text, image = "image_url" }
    }

    let model: String
    let dialect: ChatDialect
    let prompt: String
    /// "data:image/png;base64,…".
    let image: String

    var body: [UInt8] {
        get throws {
            let encoder = JSONEncoder()
            // A page has a million of them.
            encoder.outputFormatting = .withoutEscapingSlashes
            let picture = Part(type: "image_url", image: Part.Image(url: image, detail: dialect.imageDetail))
            let text = Part(type: "text", text: prompt)
            let message = Message(role: "user", content: dialect.isPromptFirst ? [text, picture] : [picture, text])
            var members: [String: Data] = dialect.requestFields.mapValues { Data($0.utf8) }
            members["model"] = try encoder.encode(model)
            members["messages"] = try encoder.encode([message])
            var body: [UInt8] = []
            for (name, value) in members.sorted(by: { $0.key < $1.key }) {
                body += (body.isEmpty ? "{" : ",").utf8
                body += try encoder.encode(name)
                body += ":".utf8
                body += value
            }
            return body + "}".utf8
        }
    }
}

/// An answer with a text. It has been paid for: what is odd beside the text does not spoil it.
struct ChatCompletion: Decodable {
    struct Choice: Decodable {
        fileprivate(set) var message: Message
        /// In lowercase. Empty if it is null, as after Ollama has stopped a model; nil if the server reports none.
        let finishReason: String?

        private enum CodingKeys: String, CodingKey {
            case message
            case finishReason = "finish_reason"
        }

        init(from decoder: any Decoder) throws {
            let choice = try decoder.container(keyedBy: CodingKeys.self)
            let isNull: Bool = (try? choice.decodeNil(forKey: .finishReason)) ?? false
            finishReason = isNull ? "" : (try? choice.decode(String.self, forKey: .finishReason))?.lowercased()
            // Gemini sends no message for a page that it blocks.
            let given: Message? = try choice.decodeIfPresent(Message.self, forKey: .message)
            message =
                try given
                ?? (finishReason?.isEmpty == false ? Message() : choice.decode(Message.self, forKey: .message))
        }
    }

    struct Message: Decodable {
        private struct Part: Decodable { let text: String? }
        private enum Keys: String, CodingKey {
            case content, refusal, reasoning
            case reasoningContent = "reasoning_content"
        }

        fileprivate(set) var content: String
        fileprivate(set) var refusal: String?
        /// Of all that the model wrote, its thoughts included.
        let byteCount: Int

        init() { (content, byteCount) = ("", 0) }

        init(from decoder: any Decoder) throws {
            let message = try decoder.container(keyedBy: Keys.self)
            refusal = try? message.decodeIfPresent(String.self, forKey: .refusal)
            // The one name or the other, by the server's version.
            let thoughts = [Keys.reasoning, .reasoningContent].compactMap {
                try? message.decodeIfPresent(String.self, forKey: $0)
            }
            // One text as a rule; some servers give it in parts.
            if let text = try? message.decodeIfPresent(String.self, forKey: .content) {
                content = text
            } else if let parts = try? message.decodeIfPresent([Part].self, forKey: .content) {
                content = parts.compactMap(\.text).joined()
            } else {
                content = ""
            }
            byteCount = content.utf8.count + (thoughts.map(\.utf8.count).max() ?? 0)
        }
    }

    struct Usage: Decodable {
        /// 0 where it is not told, or no number that can be.
        let promptTokens: Int
        /// Includes thinking, which Gemini bills as output but reports only in the total.
        let outputTokens: Int

        private enum CodingKeys: String, CodingKey {
            case promptTokens = "prompt_tokens"
            case completionTokens = "completion_tokens"
            case totalTokens = "total_tokens"
        }

        init(from decoder: any Decoder) throws {
            let usage = try decoder.container(keyedBy: CodingKeys.self)
            func count(_ key: CodingKeys) -> Int {
                max((try? usage.decode(Double.self, forKey: key)).flatMap { Int(exactly: $0.rounded()) } ?? 0, 0)
            }
            promptTokens = count(.promptTokens)
            outputTokens = max(count(.completionTokens), count(.totalTokens) - promptTokens)
        }
    }

    private enum CodingKeys: String, CodingKey { case choices, usage }

    private(set) var choices: [Choice]
    let usage: Usage?

    init(from decoder: any Decoder) throws {
        let completion = try decoder.container(keyedBy: CodingKeys.self)
        choices = try completion.decode([Choice].self, forKey: .choices)
        usage = try? completion.decode(Usage.self, forKey: .usage)
    }

    /// Changes all texts.
    mutating func change(_ change: (String) -> String) {
        for index in choices.indices {
            choices[index].message.content = change(choices[index].message.content)
            choices[index].message.refusal = choices[index].message.refusal.map(change)
        }
    }
}

/// What a server says is wrong: {"error": {"message": …}}, {"error": "…"} or {"message": …}. Gemini wraps it in an array.
struct ChatProblem: Decodable {
    private struct Detail: Decodable { let message: String? }
    private enum Keys: String, CodingKey { case error, message }

    let message: String

    init(from decoder: any Decoder) throws {
        let problem = try decoder.container(keyedBy: Keys.self)
        let text = (try? problem.decode(Detail.self, forKey: .error))?.message
        message =
            try text ?? (try? problem.decode(String.self, forKey: .error))
            ?? problem.decode(String.self, forKey: .message)
    }

    /// The message in a body, or its beginning: more than anybody is shown, so that a key in what is shown is whole.
    static func text(_ body: [UInt8]) -> String {
        (try? JSONDecoder().decode(ChatProblem.self, from: Data(body)))?.message
            ?? (try? JSONDecoder().decode([ChatProblem].self, from: Data(body)))?.first?.message
            ?? String(decoding: body.prefix(ReaderLimits.messageByteCount + ReaderLimits.keyByteCount), as: UTF8.self)
    }
}
