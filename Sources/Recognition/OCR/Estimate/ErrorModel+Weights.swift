// The weights of the error model. Benchmarks/score/fit.py writes this file.

extension ErrorModel.Evidence {
    /// What one unit of it adds to the word error rate.
    var weight: Float {
        switch self {
        case .knownWords: 1.1380
        case .unknownWords: 3.3263
        case .fewWords: 2.5186
        case .droppedLines: 0.4313
        case .unreadInk: 0.1146
        case .paleInk: 0.2417
        case .tornRows: 0.7919
        }
    }
}
