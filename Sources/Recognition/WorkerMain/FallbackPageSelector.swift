// Runs in a worker, and selects the pages of a job that a fallback engine should reread. For each it records
// Tesseract's high-confidence words, with which the fallback text has to agree.

import ClusterModel
import FoundationEssentials
import OCR
import Readers

/// Marks the pages of a recognition that have low confidence or unread ink with a `FallbackRequest`.
struct FallbackPageSelector {
    /// As the output `words` has it.
    private struct Word: Decodable {
        let text: String
        let confidence: Float
    }

    /// What is to be recognised: the words are needed, whether somebody wants them or not.
    let profile: Profile
    private let keepsWords: Bool

    init(_ wanted: Profile) {
        keepsWords = wanted.outputs.contains(.words)
        var profile = wanted
        profile.outputs = Profile.Output.allCases.filter { wanted.outputs.contains($0) || $0 == .words }
        self.profile = profile
    }

    /// Marks the pages that are to be read again, and leaves out what nobody has asked for.
    func mark(_ recognition: inout Recognition) {
        let output = recognition.outputs.first { $0.kind == .words }
        if !keepsWords { recognition.outputs.removeAll { $0.kind == .words } }
        // A line for each page, also for one that could not be read.
        var lines = (output?.bytes ?? []).split(separator: UInt8(ascii: "\n"))[...]
        for index in recognition.pages.indices {
            let words = lines.popFirst().flatMap { try? JSONDecoder().decode([Word].self, from: Data($0)) } ?? []
            let read = words.map { FirstPassWord(text: $0.text, confidence: $0.confidence) }
            let page = recognition.pages[index]
            guard !page.isEmpty, !page.notes.isUnread, page.notes.textOrigin == nil,
                page.notes.hasUnreadInk || TextChoice.isLowConfidence(read)
            else {
                continue
            }
            recognition.pages[index].notes.fallbackRequest = FallbackRequest(certainWords: TextChoice.certain(read))
        }
    }
}

extension JobResult {
    /// Whether this result has pages that a fallback engine should reread. This is an estimate: a result has the mean
    /// confidence of words, whereas the worker that rereads a page decides by that of characters.
    package var needsFallback: Bool {
        pages.contains { page in
            page.notes.hasUnreadInk || page.confidence.map { $0 < TextChoice.lowConfidenceThreshold } ?? false
        }
    }
}
