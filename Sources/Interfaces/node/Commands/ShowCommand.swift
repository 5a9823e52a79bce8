import ArgumentParser
import ClusterModel
import Glibc
import Operations
import Reports
import Results
import Submission
import Wire

/// `node show`.
package struct ShowCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Show the details of a job.",
        discussion: "Example: node show --text scans/page-1.png")

    @OptionGroup package var client: ClientOptions

    @Argument(help: ArgumentHelp("Job ID (32 hexadecimal digits) or source.", valueName: "job|source"))
    package var job: String

    @Option(help: ArgumentHelp("Look only in this batch.", valueName: "name"))
    package var batch: String?

    @Flag(help: "Print only the recognised text (with --json: include it).")
    package var text = false

    @Flag(help: "Like --text, but print the discarded text of pages that went to a fallback engine.")
    package var otherText = false

    @Flag(help: "Print JSON, one line per job.")
    package var json = false

    @Option(
        help: ArgumentHelp(
            "Print the document instead: text or tables, or hocr, alto, tsv, words or pdf if the batch has that output.",
            valueName: "format"))
    package var format: String?

    package init() {}

    package func validate() throws {
        guard let format else { return }
        if TreeKind(rawValue: format) == nil {
            throw ValidationError("unknown format '\(format)'; expected one of \(TreeKind.names).")
        }
        if text || otherText || json {
            throw ValidationError("--format cannot be combined with --text, --other-text or --json.")
        }
    }

    package func run() async throws {
        try await runCommand {
            let response = try await client.withNode { admin in
                var request = Ocr_V1_ShowRequest()
                let target = try JobTarget(job)
                if let key = target.job { request.job = key }
                request.source = .init(target.source)
                if let batch { request.batch = batch }
                request.withResult = true
                return try await admin.show(request)
            }
            if let kind = format.flatMap(TreeKind.init) { return try await write(kind, of: response.jobs) }
            var code: Int32 = 0
            for (index, detail) in response.jobs.enumerated() {
                let result = detail.hasResult ? try ResultCodec.decode(Array(detail.result)) : nil
                if json {
                    Output.resultLine(document(detail, result).line)
                } else if text || otherText {
                    if !(result?.isWhole ?? false) { code = 1 }
                    // Between texts stands what stands between pages.
                    let before = index > 0 ? response.jobs[index - 1].line : nil
                    let continues = detail.line.hasFirstPage && before?.batch == detail.line.batch
                    if !continues, Set(response.jobs.map(\.line.batch)).count > 1 {
                        // Not among the text, which may go on to another program.
                        Output.message("batch \(HumanText.printable(detail.line.batch)):")
                    }
                    if let result, !result.isWhole {
                        complainOfSink(detail)
                    } else if let result {
                        Output.result((index > 0 ? "\u{0C}" : "") + (otherText ? result.otherText : result.text))
                        if detail.line.hasDamage {
                            Output.message("damaged: \(HumanText.printable(detail.line.damage))")
                        }
                        if result.unreadPageCount > 0 { code = 1 }
                    } else {
                        complain(detail)
                    }
                } else {
                    if index > 0 { Output.resultLine("") }
                    Output.result(screen(detail, result))
                }
            }
            return code
        }
    }

    /// Prints the parts of a file as one document. Returns the exit status.
    private func write(_ kind: TreeKind, of jobs: [Ocr_V1_JobDetail]) async throws -> Int32 {
        let batches: [String] = Set(jobs.map(\.line.batch)).sorted()
        guard batches.count == 1 else {
            throw OperationError.badUsage(
                "the source is in several batches: \(HumanText.printable(batches.joined(separator: ", ")))",
                hint: "select one with --batch")
        }
        if kind == .pdf, isatty(STDOUT_FILENO) == 1 {
            throw OperationError.badUsage("cannot write a PDF to a terminal", hint: "redirect it to a file: > out.pdf")
        }
        let stream = try DocumentStream(kind, to: try OutputFile(path: nil))
        var code: Int32 = 0
        var rows: [ExportRecord] = []
        for detail in jobs {
            let result = detail.hasResult ? try ResultCodec.decode(Array(detail.result)) : nil
            if result?.isWhole == false {
                complainOfSink(detail)
                return 1
            }
            // Pages that a changed file no longer has.
            if detail.line.hasFirstPage, detail.line.outcome == "cancelled",
                detail.line.failure.code == Failure.Code.sourceChanged.name
            {
                continue
            }
            if result == nil { complain(detail) }
            if detail.line.hasDamage { Output.message("damaged: \(HumanText.printable(detail.line.damage))") }
            if result?.unreadPageCount != 0 { code = 1 }
            var row: ExportRecord = record(detail, result)
            row.lastPage = detail.line.hasLastPage ? Int(detail.line.lastPage) : nil
            rows.append(kind == .pdf ? row : row.withoutBodies)
            if kind != .pdf { try stream.write(row) }
        }
        if kind == .pdf, rows.areWhole, !rows.isEmpty {
            try await client.context().withPDF(of: rows) { row in
                if let reason = row.reason { throw OperationError(HumanText.printable(reason)) }
                try stream.write(row)
            }
        }
        try stream.finish()
        if kind == .tables, stream.count == 0, code == 0, rows.areWhole {
            Output.message(NoTables.text)
            return 0
        }
        guard stream.count > 0 || code != 0 else {
            throw OperationError(
                "the job covers only some pages of its file", hint: "specify the source instead of the job ID")
        }
        return code
    }

    private func complain(_ detail: Ocr_V1_JobDetail) {
        let reason = detail.line.hasFailure ? " (\(detail.line.failure.code): \(detail.line.failure.detail))" : ""
        Output.failure(
            OperationError(
                HumanText.printable(
                    "\(SourceText.text(detail.line.source)) in batch \(detail.line.batch) has no text: "
                        + "\(JobText.outcome(detail.line))\(reason)")))
    }

    private func complainOfSink(_ detail: Ocr_V1_JobDetail) {
        let batch = HumanText.printable(detail.line.batch)
        Output.failure(
            OperationError(
                "the text of \(HumanText.printable(SourceText.text(detail.line.source))) is in the sink of batch \(batch)",
                hint: "node export --batch \(batch) reads it from there"))
    }

    private func document(_ detail: Ocr_V1_JobDetail, _ result: JobResult?) -> JSONValue {
        var members = JobText.members(detail.line)
        members += [
            ("shard", .known(detail.hasShard, detail.shard)),
            ("copies", .array(detail.copies.map { .text($0) })),
            ("wanted_copies", .known(detail.hasWantedCopies, detail.wantedCopies)),
            ("byte_count", detail.hasByteCount ? .integer(detail.byteCount) : .null),
            ("modified_nanoseconds", detail.hasModifiedNanoseconds ? .integer(detail.modifiedNanoseconds) : .null),
            ("node", .known(detail.hasNode, detail.node)),
            ("second_batch", .known(detail.hasSecondBatch, detail.secondBatch)),
            ("failed_attempt", .known(detail.hasFailedAttempt, UInt64(detail.failedAttempt))),
            ("last_failure", JobText.reason(detail.hasLastFailure, detail.lastFailure)),
            ("retry_seconds", .known(detail.hasRetrySeconds, detail.retrySeconds)),
            (
                "outputs",
                .array(
                    (result?.outputs ?? []).map { output in
                        .object([
                            ("output", .text(output.kind.rawValue)),
                            ("byte_count", .integer(Int64(output.bytes.count))),
                        ])
                    })
            ),
        ]
        let record = record(detail, result)
        let own = Set(members.map(\.0))
        members += record.columns.filter { !own.contains($0.0) && (text || $0.0 != "text") }
        members += record.details.filter { !own.contains($0.0) && (text || $0.0 != "page_results") }
        return .object(members)
    }

    private func record(_ detail: Ocr_V1_JobDetail, _ result: JobResult?) -> ExportRecord {
        ExportRecord(
            job: detail.line.job, source: SourceReference(bytes: Array(detail.line.source)), batch: detail.line.batch,
            page: detail.line.hasFirstPage ? Int(detail.line.firstPage) : nil,
            outcome: detail.line.outcome, language: detail.line.language, attempts: Int(detail.line.attempts),
            result: result)
    }

    /// "12", "7, 1 not read", or "5 to 8 of 12".
    private func pages(_ line: Ocr_V1_JobLine, _ result: JobResult) -> String {
        let unread = result.unreadPageCount > 0 ? ", \(result.unreadPageCount) not read" : ""
        guard let all = result.filePageCount else { return "\(result.pages.count)\(unread)" }
        let first = line.hasFirstPage ? Int(line.firstPage) : 1
        return "\(first) to \(first + result.pages.count - 1) of \(all)\(unread)"
    }

    private static func blank(_ result: JobResult) -> String {
        if result.isEmpty { return "yes" }
        return result.wordCount > 0 ? "no" : "no: the page has content, but no text was recognised"
    }

    /// "read by paddle in 4.2 s", "its text is kept", "also read by qwen for 0.002 dollars in 3.1 s".
    private static func readings(_ notes: PageNotes) -> [String] {
        var parts = notes.readings.map { reading in
            let cost = reading.costMicros > 0 ? " for \(Double(reading.costMicros) / 1e6) dollars" : ""
            if let trouble = reading.trouble { return "not read by \(reading.reader)\(cost): \(trouble)" }
            return "read by \(reading.reader)\(cost) in \(Double(reading.milliseconds / 100) / 10) s"
        }
        guard let first = notes.readings.first else { return [] }
        for index in parts.indices.dropFirst() { parts[index] = "also " + parts[index] }
        if first.trouble == nil { parts.insert(first.isKept ? "its text is kept" : "Tesseract's text is kept", at: 1) }
        return parts
    }

    /// "enlarged 2 ×", "read 3 times", "3 lines of dirt left out".
    private static func care(_ care: PageCare) -> [String] {
        var parts: [String] = []
        if care.scale > 1 { parts.append("enlarged \(Int(care.scale.rounded())) ×") }
        if care.scale < 1 { parts.append("reduced to \(Int((care.scale * 100).rounded())) %") }
        if care.readings > 1 { parts.append(care.readings == 2 ? "read again" : "read \(care.readings) times") }
        if care.droppedLines > 0 {
            parts.append("\(care.droppedLines) \(care.droppedLines == 1 ? "line" : "lines") of noise removed")
        }
        return parts
    }

    /// What was done to pages that did not lie as they should or were read with doubt, and their scripts.
    private static func findings(_ pages: [PageResult], first: Int) -> [(String, String)] {
        pages.enumerated().compactMap { index, page in
            var parts: [String] = []
            if page.rotationDegrees > 0 { parts.append("rotated by \(page.rotationDegrees)°") }
            if let findings = page.findings {
                if findings.skewDegrees != 0 { parts.append("deskewed by \(findings.skewDegrees)°") }
                if let script = findings.script { parts.append("script \(script)") }
            }
            if let care = page.notes.care { parts += Self.care(care) }
            parts += Self.readings(page.notes)
            return parts.isEmpty ? nil : ("page \(first + index)", parts.joined(separator: ", "))
        }
    }

    private func screen(_ detail: Ocr_V1_JobDetail, _ result: JobResult?) -> String {
        let line = detail.line
        var rows = [
            ("job", line.job), ("source", SourceText.text(line.source)), ("batch", line.batch),
            ("outcome", JobText.outcome(line)), ("language", line.language), ("priority", String(line.priority)),
            ("attempts", String(line.attempts)),
        ]
        if line.hasFailure { rows.append(("reason", "\(line.failure.code): \(line.failure.detail)")) }
        if detail.hasRetrySeconds { rows.append(("next attempt", "in \(HumanText.duration(detail.retrySeconds))")) }
        if detail.hasLastFailure, !line.hasFailure {
            rows.append(
                ("attempt \(detail.failedAttempt)", "\(detail.lastFailure.code): \(detail.lastFailure.detail)"))
        }
        let wanted = detail.hasWantedCopies ? " (\(detail.copies.count) of \(detail.wantedCopies))" : ""
        rows.append(("copies", detail.copies.joined(separator: ", ") + wanted))
        if detail.hasNode { rows.append(("node", detail.node)) }
        if detail.hasReused {
            rows.append(("reused", "the result of job \(detail.reused), which has an identical image"))
        }
        if detail.hasSecondBatch { rows.append(("second pass", "produced this result: batch \(detail.secondBatch)")) }
        if let result {
            rows += [
                ("pages", pages(detail.line, result)), ("words", String(result.wordCount)),
                ("confidence", HumanText.rate(result.confidence.map(Double.init))),
                ("blank", Self.blank(result)), ("took", "\(result.milliseconds) ms"),
                ("engine", result.engine), ("models", result.models),
            ]
            if let damage = result.damage(firstPage: line.hasFirstPage ? Int(line.firstPage) : 1) {
                rows.append(("damaged", damage))
            }
            if !result.isWhole { rows.append(("text", "in the batch's sink: node export")) }
            if let language = result.foundLanguage { rows.append(("detected language", language)) }
            rows += Self.findings(result.pages, first: line.hasFirstPage ? Int(line.firstPage) : 1)
            for output in result.outputs {
                rows.append((output.kind.rawValue, HumanText.bytes(UInt64(output.bytes.count))))
            }
        }
        let width = rows.map(\.0.count).max() ?? 0
        return rows.map { name, value in
            "\(name)\(String(repeating: " ", count: width - name.count))  \(HumanText.printable(value))\n"
        }.joined()
    }
}

/// A job as a command line names it: its key, or its source.
struct JobTarget {
    /// 32 hexadecimal digits; nil when the text is not a key.
    let job: String?
    /// The text as an absolute path.
    let source: [UInt8]

    init(_ text: String) throws {
        let bytes = RawArguments.process.bytes(of: text)
        job = Bits128(hex: text)?.hex
        source = try SourceFeed.absolute(bytes)
    }
}
