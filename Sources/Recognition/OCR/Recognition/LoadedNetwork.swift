// A line recogniser or a line detector in ONNX Runtime.

import CLineModel
import ClusterModel
import Handwriting

/// Not for concurrent use.
final class LoadedNetwork: Network {
    static let messageByteCount: Int = 500

    /// The `ocr_line_model`, valid for as long as this object lives.
    let handle: OpaquePointer
    /// From when it refuses to run.
    var deadline: ProcessorClock.Instant?

    /// - Parameter characters: of a recogniser, one per line; nil if the model has them.
    /// - Throws: `languageUnavailable`.
    init(_ bytes: [UInt8], characters: [UInt8]?, isDetector: Bool) throws(Failure) {
        var message = [CChar](repeating: 0, count: Self.messageByteCount)
        let list: String? = characters.map { String(decoding: $0, as: UTF8.self) }
        guard let handle = ocr_line_model_create(bytes, bytes.count, list, isDetector, &message, message.count) else {
            let name: String = isDetector ? "line detector" : "line model"
            throw Failure(.languageUnavailable, "the \(name) cannot be loaded: \(ImageDecoder.text(message))")
        }
        self.handle = handle
    }

    deinit { ocr_line_model_free(handle) }

    /// The rows of a recogniser's input.
    var height: Int { Int(ocr_line_model_height(handle)) }

    /// A recogniser's, by class.
    var characters: [String] {
        var characters: [String] = []
        while let text = ocr_line_model_character(handle, characters.count) { characters.append(String(cString: text)) }
        return characters
    }

    /// - Throws: `timeout`, `engineError`.
    func run<Value>(_ image: Raster, _ body: (NetworkOutput) -> Value) throws(Failure) -> Value {
        if let deadline, ProcessorClock.now.duration(to: deadline) <= .zero {
            throw Failure(.timeout, "no time is left for the line model")
        }
        let output: ocr_network_output = ocr_line_model_run(
            handle, image.pixels, Int32(image.width), Int32(image.height))
        if let error = output.error { throw Failure(.engineError, "the line model failed: \(String(cString: error))") }
        let values = UnsafeBufferPointer(start: output.values, count: Int(output.row_count) * Int(output.column_count))
        return body(NetworkOutput(values: values, columnCount: Int(output.column_count)))
    }
}
