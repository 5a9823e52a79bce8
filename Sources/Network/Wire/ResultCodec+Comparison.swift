// Which of two stored results is the better one.

import ClusterModel

extension ResultCodec {
    /// The confidence, in tenths of a per cent, of the result of a second pass where it is to replace the first one
    /// (`JobResult.isBetter`); nil where it is not. What cannot be read is not better.
    package static func quality(of second: StoredResult, betterThan first: StoredResult, at source: SourceReference)
        -> Int?
    {
        guard let second = try? decode(second.body, withOutputs: false),
            // A fallback engine may report no confidence.
            let confidence = second.confidence ?? (second.fallbackPageCount > 0 ? 0 : nil)
        else { return nil }
        // A damaged one is no loss.
        if let first = try? decode(first.body, withOutputs: false),
            !(second.isOfSameFile(as: first, at: source) && second.isBetter(than: first))
        {
            return nil
        }
        return Int((min(max(confidence, 0), 100) * 10).rounded())
    }
}
