// `/openapi.json`, generated from the table of routes.

import ClusterModel
import Dashboard
import HTTPTypes
import NodeSupport
import Results

/// The OpenAPI 3.1 description of the API.
enum OpenAPI {
    private typealias Members = [(String, JSONValue)]

    static func document(of routes: [Route]) -> JSONValue {
        var schemas: [String: JSONValue] = [:]
        var paths: [(path: String, operations: Members)] = []
        for route in routes {
            guard let name = route.name else { continue }
            if !paths.contains(where: { $0.path == route.path }) { paths.append((route.path, [])) }
            let member = (route.method.rawValue.lowercased(), operation(route, name: name, &schemas))
            for index in paths.indices where paths[index].path == route.path { paths[index].operations.append(member) }
        }
        let webhook: JSONValue = .object([
            ("summary", .text("A batch has a final state. Signed as in the Standard Webhooks specification.")),
            ("requestBody", .object([("content", content(["application/json": json(.event, &schemas)]))])),
            ("responses", .object([("2XX", .object([("description", .text("Received; not sent again."))]))])),
        ])
        let bearer: JSONValue = .object([("type", .text("http")), ("scheme", .text("bearer"))])
        return .object([
            ("openapi", .text("3.1.0")),
            ("info", .object([("title", .text("ocr-cluster")), ("version", .text(NodeFacts.version))])),
            // Relative to this document, which a proxy may serve under a path.
            ("servers", .array([.object([("url", .text("."))])])),
            ("paths", .object(paths.map { ($0.path, .object($0.operations)) })),
            ("webhooks", .object([("batch.ended", .object([("post", webhook)]))])),
            (
                "components",
                .object([
                    ("schemas", .object(schemas.sorted { $0.key < $1.key }.map { ($0.key, $0.value) })),
                    ("securitySchemes", .object([("bearer", bearer)])),
                ])
            ),
        ])
    }

    private static func operation(_ route: Route, name: String, _ schemas: inout [String: JSONValue]) -> JSONValue {
        var members: Members = [("operationId", .text(name)), ("summary", .text(route.summary))]
        if let role = route.role {
            let token: String = role == .operating ? "the operator token" : "either token"
            members.append(("description", .text("Needs \(token), unless the node is on loopback without tokens.")))
            members.append(("security", .array([.object([("bearer", .array([]))]), .object([])])))
        }
        members.append(("parameters", .array(route.parameters.map { parameter($0, of: route, &schemas) })))
        var bodies: [String: JSONValue] = [:]
        switch route.body {
        case .none: break
        case .json(let fields): bodies["application/json"] = json(.object(fields), &schemas)
        case .file, .files:
            var field: Schema = .file
            if case .files = route.body { field = .array(.file, 1...Limits.submissionChunkCount) }
            bodies[Route.Reply.bytes] = json(.file, &schemas)
            bodies["multipart/form-data"] = json(.object([.required("file", field)]), &schemas)
        }
        if !bodies.isEmpty {
            members.append(("requestBody", .object([("required", .bool(true)), ("content", content(bodies))])))
        }
        return .object(members + [("responses", responses(of: route, &schemas))])
    }

    private static func parameter(_ field: Schema.Field, of route: Route, _ schemas: inout [String: JSONValue])
        -> JSONValue
    {
        var members: Members = [
            ("name", .text(field.name)), ("in", .text(route.path.contains("{\(field.name)}") ? "path" : "query")),
            ("required", .bool(field.isRequired)), ("description", .text(field.summary)),
            ("schema", json(field.schema, &schemas)),
        ]
        if case .array = field.schema { members.append(("explode", .bool(false))) }
        return .object(members)
    }

    private static func responses(of route: Route, _ schemas: inout [String: JSONValue]) -> JSONValue {
        var (status, bodies): (Int, [String: JSONValue]) = (200, [:])
        switch route.reply {
        case .json(let schema, let code): (status, bodies["application/json"]) = (code, json(schema, &schemas))
        case .media(let types):
            for type in types { bodies[type] = type == "application/json" ? json(.document, &schemas) : .object([]) }
            bodies[Route.Reply.bytes] = json(.file, &schemas)
        }
        var errors: [(Int, String)] = [(400, "The request is malformed."), (403, "The caller may not do this.")]
        if route.role != nil {
            errors += [
                (401, "The token is missing or invalid."), (404, "There is no such batch or job."),
                (409, "The state of the cluster or of the batch does not allow it."),
                (429, "The node is overloaded; retry after Retry-After seconds."),
            ]
        }
        switch route.body {
        case .none: break
        case .json: errors += [(413, "The body is too large."), (422, "The sources contain no file.")]
        case .file, .files:
            errors += [
                (413, "The file is too large."), (415, "The file's format is not supported."),
                (422, "The file is empty or damaged."),
            ]
        }
        errors.append((503, "The node cannot do it now; retry here or on another node."))
        let problem: JSONValue = content(["application/problem+json": json(.problem, &schemas)])
        return .object(
            [("\(status)", .object([("description", .text("Success.")), ("content", content(bodies))]))]
                + errors.sorted { $0.0 < $1.0 }.map {
                    ("\($0)", .object([("description", .text($1)), ("content", problem)]))
                })
    }

    /// Plain bytes come first: a generated client reads every response as the first type that it knows.
    private static func content(_ bodies: [String: JSONValue]) -> JSONValue {
        func rank(_ type: String) -> String { type == Route.Reply.bytes ? "" : type }
        return .object(bodies.sorted { rank($0.key) < rank($1.key) }.map { ($0.key, .object([("schema", $0.value)])) })
    }

    /// - Parameter isOpen: objects may have further members, as responses will in later releases.
    private static func json(_ schema: Schema, isOpen: Bool = false, _ schemas: inout [String: JSONValue]) -> JSONValue
    {
        func typed(_ type: String, _ more: Members = []) -> JSONValue { .object([("type", .text(type))] + more) }
        func bounds(_ range: ClosedRange<Int>?, _ low: String, _ high: String) -> Members {
            range.map { [(low, JSONValue($0.lowerBound)), (high, JSONValue($0.upperBound))] } ?? []
        }
        switch schema {
        case .text(let range): return typed("string", bounds(range, "minLength", "maxLength"))
        case .hex(let count):
            return typed("string", [("pattern", .text(count.map { "^[0-9a-f]{\($0)}$" } ?? "^([0-9a-f]{2})*$"))])
        case .integer(let range): return typed("integer", bounds(range, "minimum", "maximum"))
        case .integers(let allowed): return typed("integer", [("enum", .array(allowed.map { JSONValue($0) }))])
        case .number, .decimal: return typed("number")
        case .flag: return typed("boolean")
        case .choice(let allowed): return typed("string", [("enum", .array(allowed.map(JSONValue.text)))])
        case .file: return typed("string", [("format", .text("binary"))])
        case .array(let item, let range):
            return typed(
                "array", [("items", json(item, isOpen: isOpen, &schemas))] + bounds(range, "minItems", "maxItems"))
        case .nullable(let inner):
            return .object([("anyOf", .array([json(inner, isOpen: isOpen, &schemas), typed("null")]))])
        case .named(let name, let inner):
            let described: JSONValue = json(inner, isOpen: true, &schemas)
            schemas[name] = described
            return .object([("$ref", .text("#/components/schemas/\(name)"))])
        case .object(let fields):
            let properties: Members = fields.map { field in
                let described: JSONValue = json(field.schema, isOpen: isOpen, &schemas)
                guard case .object(let members) = described, !field.summary.isEmpty else {
                    return (field.name, described)
                }
                return (field.name, .object(members + [("description", .text(field.summary))]))
            }
            return typed(
                "object",
                [
                    ("properties", .object(properties)), ("additionalProperties", .bool(isOpen)),
                    ("required", .array(fields.filter(\.isRequired).map { .text($0.name) })),
                ])
        }
    }
}
