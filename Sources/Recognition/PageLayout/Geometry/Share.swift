// The shares by which stages decide. They make no finer distinction, because no score supports one.

import PageModel

/// A share of a count or a length, which also serves as a quantile.
enum Share {
    static let few: Double = 0.25
    static let most: Double = 0.5
    static let nearlyAll: Double = 0.75
}

extension Int {
    /// Its share of a whole, which may be empty.
    func share(of whole: Int) -> Double { Double(self) / Double(Swift.max(whole, 1)) }
}

extension Collection {
    /// Of the elements, those that pass a test; 0 without any.
    func share(where test: (Element) -> Bool) -> Double { count(where: test).share(of: count) }
}

extension [Int] {
    /// The value that has a share (0...1) of the others below it; 0 without values.
    func quantile(_ share: Double) -> Int { Int(map(Double.init).quantile(share)) }
}
