// Splitting a list for requests and messages of limited size.

extension Array {
    /// The elements in order, at most `size` in each chunk. An empty array has no chunk.
    package func chunked(by size: Int) -> [[Element]] {
        stride(from: 0, to: count, by: size).map { Array(self[$0...].prefix(size)) }
    }
}
