// What a server with OpenAI's chat completions answers, as vLLM's does.

import Foundation

package enum ChatServer {
    /// A chat completion with all its fields.
    package static func completion(
        _ content: String?, finish: String = "stop", refusal: String? = nil, tokens: (Int, Int) = (1_000, 100)
    ) -> FakeAnswer {
        let null = NSNull()
        let message: [String: Any] = [
            "role": "assistant", "content": content ?? null, "refusal": refusal ?? null, "annotations": null,
            "audio": null, "function_call": null, "tool_calls": [Any](), "reasoning_content": null,
        ]
        let choice: [String: Any] = [
            "index": 0, "message": message, "logprobs": null, "finish_reason": finish, "stop_reason": null,
        ]
        return json([
            "id": "chatcmpl-1", "object": "chat.completion", "created": 1_760_000_000, "model": "reader-7b",
            "choices": [choice], "prompt_logprobs": null,
            "usage": [
                "prompt_tokens": tokens.0, "completion_tokens": tokens.1, "total_tokens": tokens.0 + tokens.1,
                "prompt_tokens_details": null,
            ] as [String: Any],
        ])
    }

    /// What vLLM says when something is wrong.
    package static func problem(_ status: Int, _ message: String, headers: [String: String] = [:]) -> FakeAnswer {
        var answer = json([
            "error": ["message": message, "type": "BadRequestError", "param": NSNull(), "code": status] as [String: Any]
        ])
        answer.status = status
        answer.headers = headers
        return answer
    }

    private static func json(_ value: [String: Any]) -> FakeAnswer {
        let bytes = (try? JSONSerialization.data(withJSONObject: value)) ?? Data()
        return FakeAnswer(200, String(decoding: bytes, as: UTF8.self), headers: ["Content-Type": "application/json"])
    }
}
