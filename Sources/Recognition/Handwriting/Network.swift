// What this module needs of a neural network. ONNX Runtime stays outside it, so that it can be tested without one.

/// A network that takes one grey image.
package protocol Network {
    associatedtype Failure: Error

    /// Runs it, and lends its output to `body`: a map of the image from a detector, and frames of classes from a recogniser.
    func run<Value>(_ image: Raster, _ body: (NetworkOutput) -> Value) throws(Failure) -> Value
}

/// Probabilities, row by row.
package struct NetworkOutput {
    package let values: UnsafeBufferPointer<Float>
    package let columnCount: Int

    package init(values: UnsafeBufferPointer<Float>, columnCount: Int) {
        (self.values, self.columnCount) = (values, columnCount)
    }

    var rowCount: Int { values.count / max(columnCount, 1) }
}
