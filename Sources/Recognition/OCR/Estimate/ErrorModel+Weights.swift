// The weights of the error model. Benchmarks/score/fit.py writes this file.

extension ErrorModel.Evidence {
    /// What one unit of it adds to the word error rate.
    var weight: Float {
        switch self {
        case .knownWords: 1.2550
        case .unknownWords: 1.8668
        case .fewWords: 1.5499
        case .droppedLines: 0.4511
        case .unreadInk: 0.1407
        case .paleInk: 0.2336
        case .tornRows: 0.6507
        }
    }
}
