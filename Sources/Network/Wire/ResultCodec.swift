// Results as bytes: what the ledger stores, peers exchange and exports carry.
//
// Invariant: the digest covers what recognition decided and nothing else, so that two nodes that recognise the same
// bytes with the same models agree; the node's name, the time it took and whose recognition it repeats are in the body
// only.

import ClusterModel
internal import Crypto
internal import FoundationEssentials
internal import SwiftProtobuf

/// Why bytes are not a result.
package typealias ResultCodecError = HintedError<ResultCodec>

/// Encodes and decodes `JobResult`.
package enum ResultCodec {
    /// Most pages in one result; far above the cap of a recogniser, it bounds what hostile bytes can make us allocate.
    package static let pageCountLimit = 1 << 16

    /// The stored form of a result. Throws when it has no page, more than `pageCountLimit`, a number out of range,
    /// outputs out of order or of more than `Limits.outputByteCount`, or would be larger than `Limits.resultByteCount`;
    /// names the output that is largest then.
    package static func encode(_ result: JobResult) throws(ResultCodecError) -> StoredResult {
        try check(pageCount: result.pages.count, digestByteCount: result.sourceSHA256.count)
        var message = Ocr_V1_ResultMessage()
        var byteCount = 0
        for page in result.pages {
            byteCount += page.text.utf8.count + page.notes.readings.reduce(0) { $0 + $1.otherText.utf8.count }
            guard byteCount <= Limits.resultByteCount else { throw tooLarge([]) }
            message.pages.append(try encode(page))
        }
        message.sourceSha256 = .init(result.sourceSHA256)
        message.engine = result.engine
        message.models = result.models
        message.profileDigest = result.profileDigest
        message.node = .init(result.node.bits.bytes)
        message.milliseconds = UInt64(max(0, result.milliseconds))
        message.filePageCount = UInt32(clamping: max(0, result.filePageCount ?? 0))
        if let reused = result.reused { message.reused = .init(reused.bits.bytes) }
        if let whole = result.wholeDigest { message.wholeDigest = .init(whole.bytes) }
        message.candidates = result.candidates ?? ""
        guard OutputCodec.isOrdered(result.outputs.map(\.kind)) else {
            throw ResultCodecError("outputs that are duplicated or out of order")
        }
        guard result.outputs.reduce(0, { $0 + $1.bytes.count }) <= Limits.outputByteCount else {
            throw tooLarge(result.outputs.map { ($0.kind, $0.bytes.count) }, limit: Limits.outputByteCount)
        }
        message.outputs = try result.outputs.map(OutputCodec.encode)
        let body: [UInt8]
        do {
            body = try message.serializedBytes()
        } catch {
            throw ResultCodecError("the result cannot be encoded: \(error)")
        }
        if body.count > Limits.resultByteCount, result.pages.contains(where: { !$0.model.isEmpty }) {
            // What was asked for comes before what might be asked for later.
            var smaller: JobResult = result
            for index in smaller.pages.indices { smaller.pages[index].model = [] }
            return try encode(smaller)
        }
        guard body.count <= Limits.resultByteCount else {
            throw tooLarge(zip(result.outputs, message.outputs).map { ($0.kind, $1.zstandard.count) })
        }
        return StoredResult(digest: digest(of: result), body: body)
    }

    /// The result in a stored body. Throws for anything that `encode` could not have written; never traps.
    ///
    /// - Parameter withOutputs: false leaves `outputs` empty and their bytes packed and unchecked: for who wants the text
    ///   only.
    package static func decode(_ body: [UInt8], withOutputs: Bool = true) throws(ResultCodecError) -> JobResult {
        guard body.count <= Limits.resultByteCount else { throw tooLarge([]) }
        let message: Ocr_V1_ResultMessage
        do {
            message = try Ocr_V1_ResultMessage(serializedBytes: body, options: .bounded)
        } catch {
            throw ResultCodecError("the bytes are not a result: \(error)")
        }
        try check(pageCount: message.pages.count, digestByteCount: message.sourceSha256.count)
        let node: Bits128 = try bits(message.node, "a node id")
        guard let milliseconds = Int(exactly: message.milliseconds) else {
            throw ResultCodecError("a time of \(message.milliseconds) ms")
        }
        let reused: Bits128? = message.hasReused ? try bits(message.reused, "a job's key") : nil
        let whole: Bits128? = message.hasWholeDigest ? try bits(message.wholeDigest, "a digest") : nil
        guard whole == nil || message.outputs.isEmpty && message.pages.allSatisfy({ $0.text.isEmpty }) else {
            throw ResultCodecError("a remainder with texts or outputs")
        }
        let pages: [PageResult] = try message.pages.map(decode)
        var outputs: [OutputBody] = []
        if withOutputs {
            // In order and each once, before any is unpacked.
            let kinds: [Profile.Output] = try message.outputs.prefix(Profile.Output.allCases.count).map(
                OutputCodec.kind)
            guard kinds.count == message.outputs.count, OutputCodec.isOrdered(kinds) else {
                throw ResultCodecError("outputs that are duplicated or out of order")
            }
            var room = Limits.outputByteCount
            for output in message.outputs {
                let decoded = try OutputCodec.decode(output, limit: room)
                room -= decoded.bytes.count
                outputs.append(decoded)
            }
        }
        return JobResult(
            pages: pages, sourceSHA256: Array(message.sourceSha256), engine: message.engine, models: message.models,
            profileDigest: message.profileDigest, node: NodeID(node), milliseconds: milliseconds,
            filePageCount: message.filePageCount > 0 ? Int(message.filePageCount) : nil,
            reused: reused.map(JobKey.init), outputs: outputs, wholeDigest: whole,
            candidates: message.candidates.isEmpty ? nil : message.candidates)
    }

    private static func check(pageCount: Int, digestByteCount: Int) throws(ResultCodecError) {
        guard (1...pageCountLimit).contains(pageCount) else { throw ResultCodecError("a result of \(pageCount) pages") }
        guard digestByteCount == 32 else { throw ResultCodecError("a source digest of \(digestByteCount) bytes") }
    }

    private static func bits(_ bytes: Data, _ what: String) throws(ResultCodecError) -> Bits128 {
        guard let bits = Bits128(bytes: bytes) else { throw ResultCodecError("\(what) of \(bytes.count) bytes") }
        return bits
    }

    private static func text(_ bytes: Data) throws(ResultCodecError) -> String {
        let text: String? = bytes.withUnsafeBytes { String(validating: $0.bindMemory(to: UInt8.self), as: UTF8.self) }
        guard let text else { throw ResultCodecError("a text that is not UTF-8") }
        return text
    }

    /// The node that made a result, with the name that a backup has recorded for the node.
    package static func origin(of body: [UInt8]) -> (node: NodeID, name: String?)? {
        guard let message = try? Ocr_V1_ResultOriginMessage(serializedBytes: body, options: .bounded),
            let bits = Bits128(bytes: message.node)
        else { return nil }
        let isNamed = (1...Limits.memberLabelByteCount).contains(message.nodeName.utf8.count)
        return (NodeID(bits), isNamed ? message.nodeName : nil)
    }

    /// Makes the stub that a ledger keeps of a result after delivery to a sink: the metadata without texts and outputs,
    /// under the digest of the whole result. The stub of a stub is itself. Returns nil if the bytes are not a result.
    package static func stub(of stored: StoredResult) -> StoredResult? {
        guard var result = try? decode(stored.body, withOutputs: false) else { return nil }
        guard result.isWhole else { return stored }
        for index in result.pages.indices {
            (result.pages[index].text, result.pages[index].model) = ("", [])
            result.pages[index].corrected?.text = ""
            result.pages[index].corrected?.model = []
            result.pages[index].notes.fallbackReading?.otherText = ""
            for other in result.pages[index].notes.otherReadings.indices {
                result.pages[index].notes.otherReadings[other].otherText = ""
            }
        }
        result.wholeDigest = stored.digest
        guard let stub = try? encode(result) else { return nil }
        return segment(of: stored.body).map { locating(stub, in: $0) } ?? stub
    }

    /// The digest that `encode` gives: equal for equal recognitions, whichever node made them; that of the whole for a
    /// stub.
    package static func digest(of result: JobResult) -> Bits128 {
        if let whole = result.wholeDigest { return whole }
        var digest = CanonicalDigest(domain: "result/1")
        digest.update(UInt64(result.pages.count))
        for page in result.pages {
            digest.update(page.text)
            digest.update(page.confidence == nil ? 0 : 1 as UInt64)
            // Adding zero makes -0 and 0 one.
            digest.update(UInt64(((page.confidence ?? 0) + 0).bitPattern))
            digest.update(Int64(page.wordCount))
            digest.update(Int64(page.width))
            digest.update(Int64(page.height))
            digest.update(Int64(page.dpi))
            digest.update(Int64(page.rotationDegrees))
            digest.update(page.isBlank ? 1 : 0 as UInt64)
            if let corrected = page.corrected { digest.update(corrected.corrections.bytes) }
            // Nothing where nothing was to be found out: the digests of such pages stay as they always were.
            if let findings = page.findings {
                digest.update("findings")
                digest.update(findings.script ?? "")
                for number in [findings.scriptConfidence, findings.orientationConfidence, findings.skewDegrees] {
                    digest.update(UInt64((number + 0).bitPattern))
                }
                digest.update(findings.language ?? "")
            }
        }
        digest.update(result.sourceSHA256)
        digest.update(result.engine)
        digest.update(result.models)
        digest.update(result.profileDigest)
        // Nothing where there are none: the digests of results of text stay as they always were.
        for output in result.outputs {
            digest.update(output.kind.rawValue)
            digest.update(output.bytes)
        }
        return digest.bits
    }

    /// Names the largest of the outputs.
    private static func tooLarge(
        _ outputs: [(kind: Profile.Output, byteCount: Int)], limit: Int = Limits.resultByteCount
    ) -> ResultCodecError {
        let largest = outputs.max { $0.byteCount < $1.byteCount }
        let detail = largest.map { "; its output \($0.kind.rawValue) has \(($0.byteCount + (1 << 20) - 1) >> 20) MiB" }
        return ResultCodecError("the result is larger than \(limit >> 20) MiB\(detail ?? "")")
    }

    private static func encode(_ page: PageResult) throws(ResultCodecError) -> Ocr_V1_PageMessage {
        guard let wordCount = UInt32(exactly: page.wordCount), let width = UInt32(exactly: page.width),
            let height = UInt32(exactly: page.height), let dpi = UInt32(exactly: page.dpi),
            rotations.contains(page.rotationDegrees), page.confidence.map(isConfidence) ?? true
        else { throw ResultCodecError("a page with a value out of range") }
        var message = Ocr_V1_PageMessage()
        (message.text, message.model) = (Data(page.text.utf8), Data(page.model))
        message.warnings = page.notes.warnings
        if let corrected = page.corrected { message.corrected = Data(corrected.bytes) }
        if let confidence = page.confidence { message.confidence = confidence }
        message.wordCount = wordCount
        message.width = width
        message.height = height
        message.dpi = dpi
        message.rotationDegrees = UInt32(page.rotationDegrees)
        message.isBlank = page.isBlank
        if let findings = page.findings {
            guard isCredible(findings) else { throw ResultCodecError("a page with a value out of range") }
            message.findings.script = findings.script ?? ""
            message.findings.scriptConfidence = findings.scriptConfidence
            message.findings.orientationConfidence = findings.orientationConfidence
            message.findings.skewDegrees = findings.skewDegrees
            message.findings.language = findings.language ?? ""
        }
        if page.notes != .none {
            message.notes.damage = page.notes.damage ?? ""
            message.notes.unreadInk = page.notes.hasUnreadInk
            message.notes.unread = page.notes.isUnread
            message.notes.textOrigin = page.notes.textOrigin?.rawValue ?? ""
            message.notes.member = page.notes.member ?? ""
            message.notes.remark = page.notes.remark ?? ""
            if let estimate = page.notes.estimate {
                (message.notes.estimate.rate, message.notes.estimate.cause) = (estimate.rate, estimate.cause.rawValue)
                message.notes.estimate.evidence = estimate.evidence
            }
            if let enhancement = page.notes.enhancement {
                message.notes.care.scale = enhancement.scale
                message.notes.care.readings = UInt32(clamping: enhancement.readings)
                message.notes.care.droppedLines = UInt32(clamping: enhancement.droppedLines)
            }
            if let reading = page.notes.fallbackReading { message.notes.secondReading = encode(reading) }
            message.notes.otherReadings = page.notes.otherReadings.prefix(Limits.pageReadingCount).map(encode)
            if let fallbackRequest = page.notes.fallbackRequest {
                message.notes.doubt.certainWords = fallbackRequest.certainWords
            }
        }
        return message
    }

    private static func decode(_ message: Ocr_V1_PageMessage) throws(ResultCodecError) -> PageResult {
        let confidence = message.hasConfidence ? message.confidence : nil
        guard rotations.contains(Int(message.rotationDegrees)), confidence.map(isConfidence) ?? true else {
            throw ResultCodecError("a page with a value out of range")
        }
        var page = PageResult(
            text: try text(message.text), confidence: confidence, wordCount: Int(message.wordCount),
            width: Int(message.width),
            height: Int(message.height), dpi: Int(message.dpi), rotationDegrees: Int(message.rotationDegrees),
            isBlank: message.isBlank, findings: message.hasFindings ? try decode(message.findings) : nil,
            notes: PageNotes(
                damage: message.notes.damage.isEmpty ? nil : message.notes.damage,
                isUnread: message.notes.unread, hasUnreadInk: message.notes.unreadInk,
                enhancement: message.notes.hasCare ? decode(message.notes.care) : nil,
                fallbackReading: message.notes.hasSecondReading ? try decode(message.notes.secondReading) : nil,
                otherReadings: try message.notes.otherReadings.prefix(Limits.pageReadingCount).map(decode),
                fallbackRequest: message.notes.hasDoubt
                    ? FallbackRequest(certainWords: message.notes.doubt.certainWords) : nil))
        page.notes.textOrigin = PageNotes.TextOrigin(rawValue: message.notes.textOrigin)
        page.notes.member = message.notes.member.isEmpty ? nil : message.notes.member
        page.notes.restore(
            remark: message.notes.remark.isEmpty ? nil : message.notes.remark, warnings: message.warnings)
        if message.notes.hasEstimate {
            let estimate: Ocr_V1_EstimateMessage = message.notes.estimate
            page.notes.estimate = ErrorEstimate(
                rate: estimate.rate, cause: ErrorEstimate.Cause(rawValue: estimate.cause) ?? .words,
                evidence: estimate.evidence.prefix(ErrorEstimate.evidenceLimit).filter(\.isFinite))
        }
        (page.model, page.corrected) = (Array(message.model), CorrectedPage(bytes: message.corrected))
        return page
    }

    private static func encode(_ reading: FallbackReading) -> Ocr_V1_SecondReadingMessage {
        var message = Ocr_V1_SecondReadingMessage()
        message.reader = reading.reader
        message.kept = reading.isKept
        message.otherText = Data(reading.otherText.utf8)
        message.trouble = reading.problem ?? ""
        message.cost = UInt64(clamping: reading.costMicros)
        message.milliseconds = UInt64(clamping: reading.milliseconds)
        return message
    }

    private static func decode(_ message: Ocr_V1_SecondReadingMessage) throws(ResultCodecError) -> FallbackReading {
        FallbackReading(
            reader: message.reader, isKept: message.kept, otherText: try text(message.otherText),
            problem: message.trouble.isEmpty ? nil : message.trouble, costMicros: Int(clamping: message.cost),
            milliseconds: Int(clamping: message.milliseconds))
    }

    /// No page is enlarged more than that.
    private static let greatestScale: Float = 64

    /// Decodes how a page was enhanced. Implausible values are dropped, because nothing depends on them.
    private static func decode(_ message: Ocr_V1_CareMessage) -> PageEnhancement {
        PageEnhancement(
            scale: message.scale > 0 && message.scale <= greatestScale ? message.scale : 1,
            readings: max(Int(message.readings), 1), droppedLines: Int(message.droppedLines))
    }

    private static func decode(_ message: Ocr_V1_FindingsMessage) throws(ResultCodecError) -> PageFindings {
        let findings = PageFindings(
            script: message.script.isEmpty ? nil : message.script, scriptConfidence: message.scriptConfidence,
            orientationConfidence: message.orientationConfidence, skewDegrees: message.skewDegrees,
            language: message.language.isEmpty ? nil : message.language)
        guard isCredible(findings) else { throw ResultCodecError("a page with a value out of range") }
        return findings
    }

    /// False for what is no number, too.
    private static func isCredible(_ findings: PageFindings) -> Bool {
        findings.scriptConfidence >= 0 && findings.scriptConfidence.isFinite && findings.orientationConfidence >= 0
            && findings.orientationConfidence.isFinite && abs(findings.skewDegrees) <= 90
            && findings.language.map { LanguageSpecification.names(in: $0) != nil } ?? true
    }

    private static let rotations: Set<Int> = [0, 90, 180, 270]

    private static func isConfidence(_ value: Float) -> Bool { value >= 0 && value <= 100 }
}
