// The routes that read and correct the lines of a page (docs/guides/corrections.md). The dashboard's editor uses them too.

import ClusterModel
import Dashboard
import Hummingbird
import OCRClient
import Results

extension API {
    private static let lines: Schema = .named(
        "Lines",
        .object([
            .required(
                "lines",
                .array(
                    .object([
                        .required("line", .integer(), "From 1. Deleted lines count too."), .required("text", .text()),
                        .required("recognised", .text(), "The machine's reading."), .required("corrected", .flag),
                        .required("unapplied", .array(.text()), "Corrections that are kept, but not in the text."),
                        .required("earlier", .array(.text()), "Replaced corrections, the latest first."),
                        .required("box", .array(.integer())),
                        .required("corners", .array(.number), "Three corners, as shares of the sides of the image."),
                    ])))
        ]))

    var lineRoutes: [Route] {
        let path: String = "/v1/jobs/{id}/pages/{page}/lines"
        let page: [Schema.Field] = [
            .required("id", .hex(32), "The id of a job."), .required("page", .integer(1...Limits.filePageCount)),
        ]
        let line: [Schema.Field] = page + [.required("line", .integer(0...Int(Int32.max)))]
        let text: Schema.Field = .required("text", .text(0...Correction.textByteLimit))
        let seen: Schema.Field = .optional(
            "seen", .text(), "The text that you have seen. The status is 409 if the line has changed since.")
        return [
            Route(
                method: .get, path: path, name: "listLines",
                summary: "List the lines of a page with their corrections.",
                role: .reading, parameters: page, reply: .json(Self.lines)
            ) { call in
                let (job, page) = try await admin.page(call.integer("page") ?? 1, of: JobTarget(id: call.text("id")))
                return Self.response(job.lines(of: page))
            },
            Route(
                method: .put, path: path + "/{line}", name: "correctLine",
                summary: "Correct a line. An empty text deletes it.", role: .operating, parameters: line,
                body: .json([text, seen]), reply: .json(Self.lines)
            ) { try await change($0, .replace($0.text("text") ?? "")) },
            Route(
                method: .post, path: path + "/{line}/insert", name: "insertLine",
                summary: "Add a line below this one, or with 0 at the top.", role: .operating, parameters: line,
                body: .json([text, seen]), reply: .json(Self.lines)
            ) { try await change($0, .insert($0.text("text") ?? "")) },
            Route(
                method: .post, path: path + "/{line}/restore", name: "restoreLine",
                summary: "Return a line to the machine's reading.", role: .operating, parameters: line,
                body: .json([seen]), reply: .json(Self.lines)
            ) { try await change($0, .restore) },
        ]
    }

    private func change(_ call: Call, _ change: LineChange) async throws -> Response {
        Self.response(
            try await admin.change(
                line: call.integer("line") ?? 0, ofPage: call.integer("page") ?? 1, job: call.text("id") ?? "",
                expecting: call.text("seen"), change))
    }

    private static func response(_ lines: [PageLine]) -> Response {
        let items: [JSONValue] = lines.map { line in
            .object([
                ("line", JSONValue(line.number)), ("text", .text(line.text)), ("recognised", .text(line.recognised)),
                ("corrected", .bool(line.isCorrected)), ("unapplied", .array(line.unapplied.map(JSONValue.text))),
                ("earlier", .array(line.earlier.map(JSONValue.text))), ("box", .array(line.box.map { JSONValue($0) })),
                ("corners", .array(line.corners.map(JSONValue.float))),
            ])
        }
        return JSONValue.object([("lines", .array(items))]).response()
    }
}
