// The network that rereads lines at `--quality best`. CLineModel has the interface that pages are read with.

import CLineModel
import ClusterModel

/// A loaded line model that has read the test line. Not for concurrent use.
package final class LineModel {
    /// The `ocr_line_model`, valid for as long as this object lives.
    package let handle: OpaquePointer
    /// "lines:<16 hexadecimal digits>".
    package let model: String

    /// `ocr_line_model::height`.
    private static let height: Int = 48
    private static let messageByteCount: Int = 500

    /// The version of ONNX Runtime; nil until it is loaded.
    package static var runtimeVersion: String? { ocr_line_runtime_version().map { String(cString: $0) } }

    /// Loads ONNX Runtime, once per process. A worker calls it before its sandbox closes; later calls repeat the outcome.
    ///
    /// - Throws: `languageUnavailable`.
    package static func loadRuntime(_ files: LineModelFiles) throws(Failure) {
        var message = [CChar](repeating: 0, count: messageByteCount)
        guard ocr_line_runtime_load(files.runtimePath, &message, message.count) else {
            throw Failure(.languageUnavailable, "ONNX Runtime cannot be loaded: \(ImageDecoder.text(message))")
        }
    }

    /// - Throws: `languageUnavailable`.
    init(_ files: LineModelFiles) throws(Failure) {
        try Self.loadRuntime(files)
        let (bytes, characters, digest) = try files.read()
        var message = [CChar](repeating: 0, count: Self.messageByteCount)
        let list: String? = characters.map { String(decoding: $0, as: UTF8.self) }
        guard let handle = ocr_line_model_create(bytes, bytes.count, list, &message, message.count) else {
            throw Failure(.languageUnavailable, "the line model cannot be loaded: \(ImageDecoder.text(message))")
        }
        self.handle = handle
        model = "\(LineModelFiles.name):\(digest)"
        try readTestLine()
    }

    deinit { ocr_line_model_free(handle) }

    /// Damaged weights and a shifted character list load without an error, and would then replace good words.
    private func readTestLine() throws(Failure) {
        let width: Int = 320
        let pixels: [UInt8] = TestLine.pixels(width: width, height: Self.height, scale: 4, margin: 10)
        var text = [CChar](repeating: 0, count: Self.messageByteCount)
        let isRead: Bool = ocr_line_model_read(handle, pixels, Int32(width), &text, text.count)
        let reading: String = ImageDecoder.text(text)
        // One word is enough: the block letters are unlike anything that a model was trained on.
        guard isRead, TestLine.text.split(separator: " ").contains(where: { reading.contains($0) }) else {
            throw Failure(
                .languageUnavailable, "the line model reads the test line '\(TestLine.text)' as '\(reading)'")
        }
    }
}
