// What this module needs of a neural network. ONNX Runtime stays outside it, so that it can be tested without one.

/// A network that takes one grey image.
package protocol Network {
    /// Runs it, and lends its output to `body`.
    ///
    /// - Parameter body: gets the values, and the sizes of their dimensions without that of the batch.
    func run<Value>(_ image: Raster, _ body: (UnsafeBufferPointer<Float>, _ shape: [Int]) -> Value) throws -> Value
}

/// Grey pixels, row by row. White is 255.
package struct Raster {
    package let width: Int
    package let height: Int
    package var pixels: [UInt8]
}
