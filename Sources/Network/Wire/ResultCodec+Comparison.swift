// Which of two stored results is the better one.

import ClusterModel

extension ResultCodec {
    /// The estimated accuracy, in tenths of a per cent, of the result of a second pass where it is to replace the first one
    /// (`JobResult.isBetter`); nil where it is not. What cannot be read is not better.
    package static func quality(of second: StoredResult, betterThan first: StoredResult, at source: SourceReference)
        -> Int?
    {
        guard let second = try? decode(second.body, withOutputs: false), second.wordCount > 0 else { return nil }
        // A damaged one is no loss.
        if let first = try? decode(first.body, withOutputs: false),
            !(second.isOfSameFile(as: first, at: source) && second.isBetter(than: first))
        {
            return nil
        }
        let accuracies: [Float] = second.pages.compactMap(\.accuracy)
        return Int((10 * accuracies.reduce(0, +) / Float(max(accuracies.count, 1))).rounded())
    }
}
