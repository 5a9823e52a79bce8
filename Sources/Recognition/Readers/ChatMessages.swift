// OpenAI's chat completions as vLLM, Ollama, llama.cpp's server and hosted services speak them: as much as is needed here.

import FoundationEssentials

/// A request for the text of one page.
struct ChatRequest: Encodable {
    struct Message: Encodable {
        let role = "user"
        let content: [Part]

        private enum CodingKeys: String, CodingKey { case role, content }
    }

    enum Part: Encodable {
        /// "data:image/png;base64,…".
        case image(String)
        case text(String)

        private enum Keys: String, CodingKey { case type, text, url, imageURL = "image_url" }

        func encode(to encoder: any Encoder) throws {
            var part = encoder.container(keyedBy: Keys.self)
            switch self {
            case .image(let url):
                try part.encode("image_url", forKey: .type)
                var image = part.nestedContainer(keyedBy: Keys.self, forKey: .imageURL)
                try image.encode(url, forKey: .url)
            case .text(let text):
                try part.encode("text", forKey: .type)
                try part.encode(text, forKey: .text)
            }
        }
    }

    let model: String
    let messages: [Message]
    let maxTokens: Int
    let temperature: Double

    private enum CodingKeys: String, CodingKey {
        case model, messages, temperature
        case maxTokens = "max_tokens"
    }

    var body: [UInt8] {
        get throws {
            let encoder = JSONEncoder()
            // A page has a million of them.
            encoder.outputFormatting = .withoutEscapingSlashes
            return Array(try encoder.encode(self))
        }
    }
}

/// An answer with a text. It has been paid for: what is odd beside the text does not spoil it.
struct ChatCompletion: Decodable {
    struct Choice: Decodable {
        fileprivate(set) var message: Message
        let finishReason: String?

        private enum CodingKeys: String, CodingKey {
            case message
            case finishReason = "finish_reason"
        }

        init(from decoder: any Decoder) throws {
            let choice = try decoder.container(keyedBy: CodingKeys.self)
            message = try choice.decode(Message.self, forKey: .message)
            finishReason = try? choice.decode(String.self, forKey: .finishReason)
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
        let completionTokens: Int

        private enum CodingKeys: String, CodingKey {
            case promptTokens = "prompt_tokens"
            case completionTokens = "completion_tokens"
        }

        init(from decoder: any Decoder) throws {
            let usage = try decoder.container(keyedBy: CodingKeys.self)
            func count(_ key: CodingKeys) -> Int {
                (try? usage.decode(Double.self, forKey: key)).flatMap { Int(exactly: $0.rounded()) } ?? 0
            }
            promptTokens = count(.promptTokens)
            completionTokens = count(.completionTokens)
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

/// What a server says is wrong: {"error": {"message": …}}, {"error": "…"} or {"message": …}.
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
            ?? String(decoding: body.prefix(ReaderLimits.messageByteCount + ReaderLimits.keyByteCount), as: UTF8.self)
    }
}
