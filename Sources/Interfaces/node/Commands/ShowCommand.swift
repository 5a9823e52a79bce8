import ArgumentParser
import ClusterModel
import Glibc
import OCRClient
import Operations
import Reports
import Results
import Submission

/// `node show`.
struct ShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Show the details of a job.",
        discussion: "Example: node show --text scans/page-1.png")

    @OptionGroup var client: ClientOptions

    @Argument(help: ArgumentHelp("Job ID (32 hexadecimal digits) or source.", valueName: "job|source"))
    var job: String

    @Option(help: ArgumentHelp("Look only in this batch.", valueName: "name"))
    var batch: String?

    @Flag(help: "Print only the recognised text (with --json: include it).")
    var text = false

    @Flag(help: "Like --text, but print the discarded text of pages that went to a fallback engine.")
    var otherText = false

    @Flag(help: "Print JSON, one line per job.")
    var json = false

    @Option(
        name: OptionNames.all("--format"),
        help: ArgumentHelp(
            "Print the document instead: text, markdown, tables, hocr, alto, page, tsv, words or pdf.",
            valueName: "format"))
    var format: String?

    func validate() throws {
        guard let format else { return }
        if TreeKind(typed: format) == nil {
            throw ValidationError("unknown format '\(format)'; expected one of \(TreeKind.names).")
        }
        if text || otherText || json {
            throw ValidationError("--format cannot be combined with --text, --other-text or --json.")
        }
    }

    func run() async throws {
        let printsText: Bool = text || otherText
        let files: [ShownFile] = try await client.context().show(
            try JobTarget(job), in: batch, withTexts: printsText || format != nil)
        if let kind = format.flatMap(TreeKind.init(typed:)) { throw ExitCode(try await write(kind, of: files)) }
        if otherText { warnOfKeptText(in: files) }
        if printsText, !json { throw ExitCode(writeTexts(of: files)) }
        for (index, job) in files.flatMap({ file in file.jobs.map { (file, $0.detail, $0.record) } }).enumerated() {
            let (file, detail, record) = job
            // An old part counts as pending if the new version has its pages too.
            let counted: Outcome? = file.records.first { $0.job == record.job }?.outcome
            let isSuperseded: Bool = counted == nil || counted == .pending && record.outcome != .pending
            if json {
                Output.resultLine(document(detail, record, isSuperseded: isSuperseded).line)
            } else {
                Output.result((index > 0 ? "\n" : "") + screen(detail, record.result, isSuperseded: isSuperseded))
            }
        }
    }

    private func warnOfKeptText(in files: [ShownFile]) {
        guard !json else { return Output.show(.warning("--other-text has no effect with --json; use --text")) }
        let count: Int = files.flatMap(\.records).flatMap { $0.result?.pages ?? [] }.count { $0.notes.readings.isEmpty }
        if count > 0 { Output.show(.warning("pages that have no other text, and show their only one: \(count)")) }
    }

    /// Returns the exit status.
    private func writeTexts(of files: [ShownFile]) -> Int32 {
        var (code, isFirst): (Int32, Bool) = (0, true)
        for file in files {
            // Not among the text, which may go on to another program.
            if files.count > 1 { Output.message("batch \(HumanText.printable(file.batch)):") }
            let pageCount: Int? = file.records.lazy.compactMap(\.result?.filePageCount).first
            for record in file.records {
                // Between texts stands what stands between pages.
                if let result = record.result, result.isWhole {
                    Output.result((isFirst ? "" : "\u{0C}") + (otherText ? result.otherText : result.text))
                } else if case .pages(let first, let last) = record.part.pages, !isFirst {
                    // Later pages keep their numbers.
                    Output.result(String(repeating: "\u{0C}", count: max(0, min(last, pageCount ?? last) - first + 1)))
                }
                isFirst = false
            }
            code = max(code, reportGaps(in: file))
        }
        return code
    }

    /// Prints the parts of a file as one document. Returns the exit status.
    private func write(_ kind: TreeKind, of files: [ShownFile]) async throws -> Int32 {
        guard files.count == 1, let file = files.first else {
            let batches: String = files.map(\.batch).sorted().joined(separator: ", ")
            throw OperationError.badUsage(
                "the source is in several batches: \(HumanText.printable(batches))", hint: "select one with --batch")
        }
        if kind == .pdf, isatty(STDOUT_FILENO) == 1 {
            throw OperationError.badUsage("cannot write a PDF to a terminal", hint: "redirect it to a file: > out.pdf")
        }
        let code: Int32 = reportGaps(in: file)
        guard file.records.haveEnded, file.records.allSatisfy({ $0.result?.isWhole ?? true }) else {
            guard code == 0 else { return code }
            throw OperationError(
                "the job covers only some pages of its file", hint: "specify the source instead of the job ID")
        }
        let stream = try DocumentStream(kind, to: try OutputFile(path: nil))
        if kind == .pdf {
            try await client.context().withPDF(of: file.records) { row in
                if let failure = row.failure { throw OperationError(HumanText.printable(failure.text)) }
                try stream.write(row)
            }
        } else {
            for record in file.records { try stream.write(record) }
        }
        try stream.finish()
        if kind == .tables, stream.count == 0, code == 0 { Output.message(NoTables.text) }
        return code
    }

    /// Says which text is missing or damaged, and prints the remarks. Returns the exit status.
    private func reportGaps(in file: ShownFile) -> Int32 {
        var problems: [String] = file.records.isEmpty ? [": the job is of an earlier version of the file"] : []
        for record in file.records {
            if let damage = record.result?.damage(firstPage: record.page ?? 1) {
                Output.message("damaged: \(HumanText.printable(damage))")
            }
            for remark in record.result?.pages.compactMap(\.notes.remark) ?? [] {
                for line in remark.split(separator: "\n") {
                    Output.message("remark: \(HumanText.printable(String(line)))")
                }
            }
            guard record.result?.isWhole != true else { continue }
            let outcome: String =
                file.jobs.first { $0.record.job == record.job }?.detail.line.stateName
                ?? record.outcome.name
            let reason: String = record.failure.map { " (\($0.text))" } ?? ""
            let pages: String = record.page.map { " on pages \($0) to \(record.lastPage ?? $0)" } ?? ""
            problems.append(
                pages + ": " + (record.result == nil ? outcome + reason : "it is of an earlier version of the file"))
        }
        let name: String = "\(file.jobs[0].record.source.text) in batch \(file.batch)"
        for problem in problems {
            Output.failure(OperationError(HumanText.printable("\(name) has no text\(problem)")))
        }
        if problems.isEmpty, file.verdict == .unfinished {
            Output.failure(OperationError(HumanText.printable("\(name) has further pages, which are not finished")))
        }
        return problems.isEmpty && file.verdict.hasAllText ? 0 : 1
    }

    private func document(_ detail: JobDetail, _ record: ExportRecord, isSuperseded: Bool) -> JSONValue {
        let result: JobResult? = record.result
        let line: JobLine = detail.line
        var members: [(String, JSONValue)] = [
            ("job", .text(line.job)), ("source", .text(line.source.text)), ("batch", .text(line.batch)),
            ("page", JSONValue(line.firstPage)),
            ("last_page", JSONValue(line.lastPage)), ("outcome", .text(line.part.outcome.name)),
            ("running", .bool(line.running)), ("language", .text(line.part.language)),
            ("priority", .integer(Int64(line.priority))), ("attempts", .unsigned(UInt64(line.attempts))),
            ("epoch", .unsigned(UInt64(line.part.epoch))), ("reason", JSONValue(line.failure?.text)),
            ("damage", JSONValue(line.damage)),
        ]
        let outputs: [JSONValue] = (result?.outputs ?? []).map {
            .object([("output", .text($0.kind.rawValue)), ("byte_count", JSONValue($0.bytes.count))])
        }
        members += line.review?.members ?? []
        members += [
            ("superseded", .bool(isSuperseded)), ("shard", JSONValue(detail.shard)),
            ("copies", .array(detail.copies.map { .text($0) })),
            ("wanted_copies", JSONValue(detail.wantedCopies)),
            ("byte_count", detail.fingerprint.map { .integer($0.byteCount) } ?? .null),
            ("modified_nanoseconds", detail.fingerprint.map { .integer($0.modifiedNanoseconds) } ?? .null),
            ("node", JSONValue(detail.node)),
            ("second_batch", JSONValue(detail.secondBatch)),
            ("failed_attempt", JSONValue(detail.failedAttempt)),
            ("last_failure", JSONValue(detail.lastFailure?.text)),
            ("retry_seconds", JSONValue(detail.retrySeconds)),
            ("outputs", .array(outputs)),
        ]
        let own = Set(members.map(\.0))
        members += record.columns.filter { !own.contains($0.0) && (text || $0.0 != "text") }
        members += record.details.filter { !own.contains($0.0) && (text || $0.0 != "page_results") }
        return .object(members)
    }

    /// "12", "7, 1 not read", or "5 to 8 of 12".
    private func pages(_ line: JobLine, _ result: JobResult) -> String {
        let unread = result.unreadPageCount > 0 ? ", \(result.unreadPageCount) not read" : ""
        guard let all = result.filePageCount else { return "\(result.pages.count)\(unread)" }
        let first = line.firstPage ?? 1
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
            if let problem = reading.problem { return "not read by \(reading.reader)\(cost): \(problem)" }
            return "read by \(reading.reader)\(cost) in \(Double(reading.milliseconds / 100) / 10) s"
        }
        guard let first = notes.readings.first else { return [] }
        for index in parts.indices.dropFirst() { parts[index] = "also " + parts[index] }
        if first.problem == nil { parts.insert(first.isKept ? "its text is kept" : "Tesseract's text is kept", at: 1) }
        return parts
    }

    /// Describes how a page was enhanced, such as "enlarged 2 ×", "read 3 times" or "3 lines of noise removed".
    private static func enhancement(_ enhancement: PageEnhancement) -> [String] {
        var parts: [String] = []
        if enhancement.scale > 1 { parts.append("enlarged \(Int(enhancement.scale.rounded())) ×") }
        if enhancement.scale < 1 { parts.append("reduced to \(Int((enhancement.scale * 100).rounded())) %") }
        if enhancement.readings > 1 {
            parts.append(enhancement.readings == 2 ? "read again" : "read \(enhancement.readings) times")
        }
        if enhancement.droppedLines > 0 {
            parts.append(
                "\(HumanText.count(enhancement.droppedLines, "line")) of noise removed")
        }
        return parts
    }

    /// Describes the rotation, skew, script, enhancement and fallback readings of each page that has any.
    private static func findings(_ pages: [PageResult], first: Int) -> [(String, String)] {
        pages.enumerated().compactMap { index, page in
            var parts: [String] = []
            if page.rotationDegrees > 0 { parts.append("rotated by \(page.rotationDegrees)°") }
            if let findings = page.findings {
                if findings.skewDegrees != 0 { parts.append("deskewed by \(findings.skewDegrees)°") }
                if let script = findings.script { parts.append("script \(script)") }
            }
            if let enhancement = page.notes.enhancement { parts += Self.enhancement(enhancement) }
            parts += Self.readings(page.notes)
            return parts.isEmpty ? nil : ("page \(first + index)", parts.joined(separator: ", "))
        }
    }

    private func screen(_ detail: JobDetail, _ result: JobResult?, isSuperseded: Bool) -> String {
        let line = detail.line
        var rows = [
            ("job", line.job), ("source", line.source.text), ("batch", line.batch),
            ("outcome", line.stateName), ("language", line.part.language), ("priority", String(line.priority)),
            ("attempts", String(line.attempts)),
        ]
        if isSuperseded { rows.append(("superseded", "these are pages of an earlier version of the file")) }
        if let failure = line.failure { rows.append(("reason", failure.text)) }
        if let retrySeconds = detail.retrySeconds {
            rows.append(("next attempt", "in \(HumanText.duration(retrySeconds))"))
        }
        if let lastFailure = detail.lastFailure, line.failure == nil {
            rows.append(("attempt \(detail.failedAttempt ?? 0)", lastFailure.text))
        }
        let wanted = detail.wantedCopies.map { " (\(detail.copies.count) of \($0))" } ?? ""
        rows.append(("copies", detail.copies.joined(separator: ", ") + wanted))
        if let node = detail.node { rows.append(("node", node)) }
        if let reused = detail.reused {
            rows.append(("reused", "the result of job \(reused), which has an identical image"))
        }
        if let secondBatch = detail.secondBatch {
            rows.append(("second pass", "produced this result: batch \(secondBatch)"))
        }
        if let result {
            rows += [
                ("pages", pages(detail.line, result)), ("words", String(result.wordCount)),
                ("confidence", HumanText.rate(result.confidence.map(Double.init))),
                ("blank", Self.blank(result)), ("took", "\(result.milliseconds) ms"),
                ("engine", result.engine), ("models", result.models),
            ]
            if let damage = result.damage(firstPage: line.firstPage ?? 1) {
                rows.append(("damaged", damage))
            }
            rows += result.pages.compactMap(\.notes.remark).map { ("remark", $0) }
            for page in result.pages.compactMap(\.corrected) {
                rows += page.corrections.current.map { own in
                    let change: String = "page \(own.page): \"\(own.recognised)\" → \"\(own.text ?? "")\""
                    return (page.hiddenIDs.contains(own.id) ? "not applied" : "corrected", change)
                }
            }
            if let failure = result.pdfFailure { rows.append(("no PDF", failure)) }
            if !result.isWhole { rows.append(("text", "in the batch's sink: \(ProgramName.current) show --text")) }
            if let language = result.foundLanguage { rows.append(("detected language", language)) }
            rows += Self.findings(result.pages, first: line.firstPage ?? 1)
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

extension JobTarget {
    /// A job as a command line names it: its key, or its source.
    init(_ text: String) throws {
        self.init(id: Bits128(hex: text)?.hex, source: try SourceFeed.absolute(RawArguments.process.bytes(of: text)))
    }
}
