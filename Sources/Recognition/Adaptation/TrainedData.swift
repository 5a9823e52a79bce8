// Tesseract's .traineddata container, and the conversion that lets an integer ("fast") model be trained again.
//
// Invariant: no file causes a trap, and nothing is allocated for bytes that the file does not have.

/// Why a model cannot be trained.
package struct TrainingError: Error, Hashable, Sendable {
    package let text: String

    static let damaged = TrainingError(text: "the model is truncated or damaged")
}

/// The components of a model that Tesseract's LSTM engine reads.
package struct TrainedData: Sendable {
    private enum Component: Int, CaseIterable {
        case settings = 0
        case network = 17
        case punctuation, words, numbers, alphabet, recoder, version
    }

    /// The largest model that a cluster distributes.
    package static let byteLimit: Int = 64 << 20

    private var components: [Component: [UInt8]] = [:]

    package init(_ bytes: [UInt8]) throws(TrainingError) {
        var source = ByteCursor(rest: bytes[...])
        var starts: [(index: Int, offset: Int)] = []
        for index in 0..<(try source.count()) {
            if case let offset = Int(try source.integer(Int64.self)), offset >= 0 { starts.append((index, offset)) }
        }
        for (start, end) in zip(starts, starts.dropFirst().map(\.offset) + [bytes.count]) {
            guard start.offset <= end, end <= bytes.count else { throw .damaged }
            if let component = Component(rawValue: start.index) {
                components[component] = Array(bytes[start.offset..<end])
            }
        }
        guard [.network, .alphabet, .recoder].allSatisfy({ components[$0] != nil }) else {
            throw TrainingError(text: "the model has no LSTM network with an alphabet")
        }
    }

    /// The file.
    package var bytes: [UInt8] {
        let count: Int = Component.version.rawValue + 1
        var (table, body): ([UInt8], [UInt8]) = ([], [])
        table.append(integer: Int32(count))
        for index in 0..<count {
            let component: [UInt8] = Component(rawValue: index).flatMap { components[$0] } ?? []
            table.append(integer: Int64(component.isEmpty ? -1 : 4 + 8 * count + body.count))
            body += component
        }
        return table + body
    }

    /// The first four lines are the count, the space and two markers.
    package var alphabet: Alphabet {
        Alphabet(lines(of: .alphabet).dropFirst(4).map { String(decoding: $0.prefix { $0 != 0x20 }, as: UTF8.self) })
    }

    /// This model with the network of another. It loads no further models, so that one file is all that a node needs.
    ///
    /// - Parameter declaration: the line that describes the new model, which replaces this one's.
    package func adopting(networkOf trained: TrainedData, declaration: String) -> TrainedData {
        let line = Array(declaration.utf8.filter { $0 != 0x0A })
        let mark: ArraySlice<UInt8> = line.prefix { $0 != 0x20 }
        var model: TrainedData = self
        model.components[.network] = trained.components[.network]
        model.components[.settings] = lines(of: .settings).filter { !$0.starts(with: "tessedit_load_sublangs".utf8) }
            .flatMap { $0 + [0x0A] }
        let version = Array(lines(of: .version).filter { !$0.starts(with: mark) }.joined(separator: [0x0A]))
        model.components[.version] = version + [0x0A] + line
        return model
    }

    /// The network with floating-point weights, as `lstmtraining --continue_from` takes it.
    package func trainableNetwork() throws(TrainingError) -> [UInt8] {
        try Dequantiser(components[.network, default: []]).output
    }

    /// The same with each weight moved by a share of the way to that of a model which was trained from this one.
    func network(movedBy share: Double, towards trained: TrainedData) throws(TrainingError) -> [UInt8] {
        let (own, other) = (
            try Dequantiser(components[.network, default: []]),
            try Dequantiser(trained.components[.network, default: []])
        )
        guard own.matrices.map(\.count) == other.matrices.map(\.count) else { throw .damaged }
        var output: [UInt8] = own.output
        for (target, source) in zip(own.matrices, other.matrices) {
            var (old, new) = (ByteCursor(rest: own.output[target]), ByteCursor(rest: other.output[source]))
            var mixed: [UInt8] = []
            while !old.rest.isEmpty {
                mixed.append(integer: try ((1 - share) * old.double() + share * new.double()).bitPattern)
            }
            output.replaceSubrange(target, with: mixed)
        }
        return output
    }

    private func lines(of component: Component) -> [ArraySlice<UInt8>] {
        components[component, default: []].split(separator: 0x0A)
    }
}

/// Copies a serialised `LSTMRecognizer`, and multiplies each integer weight by the scale of its row.
private struct Dequantiser {
    private enum Flag {
        static let integer: UInt8 = 1
        static let adam: UInt8 = 4
        static let double: UInt8 = 128
        static let ratePerLayer: Int = 64
    }

    private static let depthLimit: Int = 16

    private var source: ByteCursor
    private(set) var output: [UInt8] = []
    /// Where the weights are in `output`.
    private(set) var matrices: [Range<Int>] = []

    init(_ network: [UInt8]) throws(TrainingError) {
        source = ByteCursor(rest: network[...])
        try layer(depth: 0)
        try copy(copyCount())
        let flags: UInt32 = try source.integer(UInt32.self)
        output.append(integer: flags & ~UInt32(Flag.integer))
        output += source.rest
    }

    private mutating func layer(depth: Int) throws(TrainingError) {
        guard depth < Self.depthLimit else { throw .damaged }
        try copy(1)
        let kind = String(decoding: try copy(copyCount()), as: UTF8.self)
        // Two training states, the flags, the numbers of inputs, outputs and weights, and the name.
        try copy(2)
        let flags: Int = try copyCount()
        try copy(12)
        try copy(copyCount())
        switch kind {
        case "Series", "Parallel", "Replicated", "ParBidiLSTM", "RTLReversed", "TTBReversed", "XYTranspose":
            for _ in 0..<(try copyCount()) { try layer(depth: depth + 1) }
            if flags & Flag.ratePerLayer != 0 { try copy(4 * copyCount()) }
        case "Input": try copy(20)
        case "Convolve", "Maxpool", "Reconfig": try copy(8)
        case "LSTM", "SummLSTM":
            try copy(4)
            for _ in 0..<4 { try matrix() }
        case "Tanh", "Relu", "Linear", "Logistic", "Softmax": try matrix()
        default: throw TrainingError(text: "the model has a layer of the unsupported type '\(kind.prefix(32))'")
        }
    }

    private mutating func matrix() throws(TrainingError) {
        let mode: UInt8 = try source.integer(UInt8.self)
        guard mode & Flag.double != 0 else { throw TrainingError(text: "the model is older than Tesseract 4.0") }
        output.append(Flag.double | Flag.adam)
        let (rows, columns): (Int, Int) = (try copyCount(), try copyCount())
        guard columns > 0, rows <= source.rest.count / columns else { throw .damaged }
        // An array begins with the value of its empty cells.
        matrices.append(output.count..<output.count + 8 * (1 + rows * columns))
        guard mode & Flag.integer != 0 else { return output += try source.take(8 * (1 + rows * columns)) }
        var weights = ByteCursor(rest: try source.take(1 + rows * columns).dropFirst())
        var scales = ByteCursor(rest: try source.take(8 * source.count()))
        output.append(integer: UInt64(0))
        for _ in 0..<rows {
            let scale: Double = try scales.double()
            for weight in try weights.take(columns) {
                output.append(integer: (Double(Int8(bitPattern: weight)) * scale).bitPattern)
            }
        }
    }

    @discardableResult
    private mutating func copy(_ count: Int) throws(TrainingError) -> ArraySlice<UInt8> {
        let bytes: ArraySlice<UInt8> = try source.take(count)
        output += bytes
        return bytes
    }

    private mutating func copyCount() throws(TrainingError) -> Int {
        let count: Int = try source.count()
        output.append(integer: UInt32(count))
        return count
    }
}

/// Reads little-endian values.
private struct ByteCursor {
    var rest: ArraySlice<UInt8>

    mutating func take(_ count: Int) throws(TrainingError) -> ArraySlice<UInt8> {
        guard count <= rest.count else { throw .damaged }
        defer { rest = rest.dropFirst(count) }
        return rest.prefix(count)
    }

    mutating func integer<Value: FixedWidthInteger>(_: Value.Type) throws(TrainingError) -> Value {
        Value(littleEndian: try take(Value.bitWidth / 8).withUnsafeBytes { $0.loadUnaligned(as: Value.self) })
    }

    mutating func double() throws(TrainingError) -> Double { Double(bitPattern: try integer(UInt64.self)) }

    mutating func count() throws(TrainingError) -> Int { Int(try integer(UInt32.self)) }
}

extension [UInt8] {
    mutating func append(integer: some FixedWidthInteger) {
        Swift.withUnsafeBytes(of: integer.littleEndian) { self += $0 }
    }

    /// Appends bytes after their number.
    mutating func append(counted bytes: [UInt8]) {
        append(integer: UInt32(bytes.count))
        self += bytes
    }
}
