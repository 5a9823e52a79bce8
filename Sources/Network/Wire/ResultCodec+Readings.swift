// Carries the fallback engines' readings of a job's pages, and their cost, from one result to another. The result that
// is kept thus reports all passes, whichever text it has.

import ClusterModel
internal import FoundationEssentials
internal import SwiftProtobuf

extension ResultCodec {
    /// Adds to `result` the fallback readings of `other`, which is another result of the same job.
    ///
    /// - Returns: nil where that adds nothing, where the two are not of the same pages, and for what is no result. The digest stays:
    ///   notes are no part of it.
    package static func adding(readingsOf other: StoredResult, to result: StoredResult) -> StoredResult? {
        guard let other = message(other.body), other.pages.contains(where: { !readings(of: $0).isEmpty }),
            var message = message(result.body), message.sourceSha256 == other.sourceSha256,
            message.pages.count == other.pages.count
        else { return nil }
        var isChanged = false
        for (index, page) in other.pages.enumerated() {
            let known = readings(of: message.pages[index])
            let added = readings(of: page).filter { new in !known.contains { isSame($0, new) } }
            guard !added.isEmpty else { continue }
            isChanged = true
            var others = Array((added + message.pages[index].notes.otherReadings).prefix(Limits.pageReadingCount))
            // Two texts of a page are enough; those of a stub are all in the sink.
            let hasText = !message.hasWholeDigest && !message.pages[index].notes.hasSecondReading
            for older in others.indices.dropFirst(hasText ? 1 : 0) { others[older].otherText = Data() }
            message.pages[index].notes.otherReadings = others
        }
        guard isChanged else { return nil }
        if let body = body(message) { return StoredResult(digest: result.digest, body: body) }
        // What was paid is worth more than a text that is not wanted.
        for page in message.pages.indices {
            for reading in message.pages[page].notes.otherReadings.indices {
                message.pages[page].notes.otherReadings[reading].otherText = Data()
            }
        }
        return body(message).map { StoredResult(digest: result.digest, body: $0) }
    }

    /// As another result of the job has them.
    private static func readings(of page: Ocr_V1_PageMessage) -> [Ocr_V1_SecondReadingMessage] {
        guard page.notes.hasSecondReading else { return page.notes.otherReadings }
        var own = page.notes.secondReading
        if own.kept { own.otherText = page.text }
        own.kept = false
        return [own] + page.notes.otherReadings
    }

    /// Whether two tell of one answer of a reader: a result may come twice.
    private static func isSame(_ one: Ocr_V1_SecondReadingMessage, _ other: Ocr_V1_SecondReadingMessage) -> Bool {
        one.reader == other.reader && one.cost == other.cost && one.milliseconds == other.milliseconds
            && one.trouble == other.trouble
    }

    /// With what later versions may have put in.
    private static func message(_ body: [UInt8]) -> Ocr_V1_ResultMessage? {
        guard body.count <= Limits.resultByteCount else { return nil }
        var options = BinaryDecodingOptions()
        options.messageDepthLimit = 8
        return try? Ocr_V1_ResultMessage(serializedBytes: body, options: options)
    }

    /// Nil for one that is too large.
    private static func body(_ message: Ocr_V1_ResultMessage) -> [UInt8]? {
        let body: [UInt8]? = try? message.serializedBytes()
        return body.flatMap { $0.count <= Limits.resultByteCount ? $0 : nil }
    }
}
