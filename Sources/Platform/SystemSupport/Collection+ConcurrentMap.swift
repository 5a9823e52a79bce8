// Asynchronous work on the elements of a collection, a bounded number at a time.

extension Collection where Element: Sendable {
    /// The results of `transform` in the order of the elements. The first error cancels the other calls.
    ///
    /// - Parameter limit: calls that run at the same time; at least 1.
    package func concurrentMap<Value: Sendable>(
        limit: Int, _ transform: @escaping @Sendable (Element) async throws -> Value
    ) async throws -> [Value] {
        try await withThrowingTaskGroup(of: (Int, Value).self) { group in
            var values: [Value?] = Array(repeating: nil, count: count)
            for (index, element) in enumerated() {
                if index >= limit, let (position, value) = try await group.next() { values[position] = value }
                group.addTask { (index, try await transform(element)) }
            }
            for try await (position, value) in group { values[position] = value }
            return values.compactMap(\.self)
        }
    }
}
