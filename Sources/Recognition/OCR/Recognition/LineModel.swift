// The networks that reread uncertain lines and read handwriting, and the word lists that go with them.

import CLineModel
import ClusterModel
import Handwriting

/// A loaded line model that has read the test line. Not for concurrent use.
package final class LineModel {
    let recogniser: LoadedNetwork
    /// Nil unless the model reads handwriting.
    let detector: LoadedNetwork?
    let alphabet: Alphabet
    let files: LineModelFiles
    /// "lines:<16 hexadecimal digits>".
    package let model: String
    /// The one used last comes first.
    private var lexicons: [(language: String?, lexicon: Lexicon)] = []

    /// The lexicons that stay loaded.
    private static let lexiconCount: Int = 2

    /// The version of ONNX Runtime; nil until it is loaded.
    package static var runtimeVersion: String? { ocr_line_runtime_version().map { String(cString: $0) } }

    /// Loads ONNX Runtime, once per process. A worker calls it before its sandbox closes; later calls repeat the outcome.
    ///
    /// - Throws: `languageUnavailable`.
    package static func loadRuntime(_ files: LineModelFiles) throws(Failure) {
        var message = [CChar](repeating: 0, count: LoadedNetwork.messageByteCount)
        guard ocr_line_runtime_load(files.runtimePath, &message, message.count) else {
            throw Failure(.languageUnavailable, "ONNX Runtime cannot be loaded: \(ImageDecoder.text(message))")
        }
    }

    /// - Throws: `languageUnavailable`.
    init(_ files: LineModelFiles) throws(Failure) {
        try Self.loadRuntime(files)
        let (bytes, characters, digest) = try files.read()
        recogniser = try LoadedNetwork(bytes, characters: characters, isDetector: false)
        detector = try files.contents(named: LineModelFiles.detectorFile).map { bytes throws(Failure) in
            try LoadedNetwork(bytes, characters: nil, isDetector: true)
        }
        (alphabet, self.files, model) = (Alphabet(recogniser.characters), files, "\(LineModelFiles.name):\(digest)")
        try readTestLine()
    }

    /// The lexicon of one of `files.wordLanguages`, or an empty one.
    ///
    /// - Throws: `languageUnavailable`.
    func lexicon(of language: String?) throws(Failure) -> Lexicon {
        if let index = lexicons.firstIndex(where: { $0.language == language }) {
            lexicons.insert(lexicons.remove(at: index), at: 0)
        } else {
            func list(_ suffix: String) throws(Failure) -> [UInt8] {
                try files.contents(named: (language ?? "") + suffix) ?? []
            }
            lexicons = Array(lexicons.prefix(Self.lexiconCount - 1))
            let lexicon = Lexicon(
                words: try list(LineModelFiles.wordsSuffix), pairs: try list(LineModelFiles.pairsSuffix))
            lexicons.insert((language, lexicon), at: 0)
        }
        return lexicons[0].lexicon
    }

    /// Damaged weights and a shifted character list load without an error, and would then replace good words.
    private func readTestLine() throws(Failure) {
        let height: Int = recogniser.height
        let scale: Int = max(height / 12, 1)
        let pixels: [UInt8] = TestLine.pixels(
            width: 80 * scale, height: height, scale: scale, margin: (height - 7 * scale) / 2)
        let line = Raster(width: 80 * scale, height: height, pixels: pixels)
        let reading: String = try recogniser.run(line) { alphabet.greedyText(of: $0) }
        // One word is enough: the block letters are unlike anything that a model was trained on.
        guard TestLine.text.split(separator: " ").contains(where: { reading.uppercased().contains($0) }) else {
            throw Failure(
                .languageUnavailable, "the line model reads the test line '\(TestLine.text)' as '\(reading)'")
        }
    }
}
