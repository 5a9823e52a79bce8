// Errors as responses: problem documents (RFC 9457) for programs, and `{error, hint}` for the dashboard.

import ClusterModel
import FoundationEssentials
import HTTPTypes
import Hummingbird
import NIOCore

extension OperationError {
    /// Seconds after which a caller should try again.
    private static let retrySeconds: Int = 1

    private struct Problem: Encodable {
        let type: String = "about:blank"
        let title: String
        let status: Int
        let detail: String
        let code: String
        let hint: String?
    }

    /// The status that the kind of error has on every route.
    private var usualStatus: HTTPResponse.Status {
        switch kind {
        case .notFound: .notFound
        case .badUsage: .badRequest
        case .refused: .conflict
        case .failed, .incomplete, .unavailable, .configuration, .harmless: .serviceUnavailable
        }
    }

    /// This error with its commands as they are typed on the node's machine.
    func spelled(by spell: Spelling) -> OperationError {
        OperationError(spell(message), hint: spell(hint), kind: kind, code: code)
    }

    /// The response of the dashboard's routes.
    func complaint(status: HTTPResponse.Status? = nil) -> Response {
        let body: Data = (try? JSONText.data(["error": message, "hint": hint])) ?? Data()
        return Response(Array(body), type: "application/json", status: status ?? usualStatus)
    }

    /// The response of the API, which tells some codes apart by their status.
    var problem: Response {
        let status: HTTPResponse.Status =
            switch code {
            case "unauthorized": .unauthorized
            case "forbidden": .forbidden
            case "method-not-allowed": .methodNotAllowed
            case "too-large": .contentTooLarge
            case "unsupported-format": .unsupportedMediaType
            case "unprocessable", "skipped": .unprocessableContent
            case "overloaded": .tooManyRequests
            default: usualStatus
            }
        let problem = Problem(
            title: status.reasonPhrase, status: status.code, detail: message, code: code,
            hint: hint.isEmpty ? nil : hint)
        var headers: HTTPFields = [.contentType: "application/problem+json"]
        if status == .unauthorized { headers[.wwwAuthenticate] = "Bearer" }
        if status == .tooManyRequests || status == .serviceUnavailable { headers[.retryAfter] = "\(Self.retrySeconds)" }
        let body = ByteBuffer(bytes: (try? JSONText.data(problem)) ?? Data())
        return Response(status: status, headers: headers, body: ResponseBody(byteBuffer: body))
    }
}
