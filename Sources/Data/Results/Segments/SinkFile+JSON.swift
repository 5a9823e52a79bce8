// The encoding of the small JSON files of a sink (docs/reference/formats.md#sink-layout).

import ClusterModel
internal import FoundationEssentials

extension SinkFile {
    /// Room for all submissions that a batch remembers.
    package static var byteLimit: Int { 4 << 20 }

    package var json: [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        // Nothing in it cannot be encoded.
        return ((try? encoder.encode(self)).map(Array.init) ?? []) + [0x0A]
    }

    /// Nil for a damaged file.
    package static func decoded(_ json: [UInt8]) -> Self? { try? JSONDecoder().decode(Self.self, from: Data(json)) }
}

extension SinkReceipt {
    /// The contents of a file of receipts.
    package static func json(of receipts: [SinkReceipt]) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return Array(try encoder.encode(receipts)) + [0x0A]
    }

    /// Empty for a damaged file.
    package static func decoded(_ json: [UInt8]) -> [SinkReceipt] {
        (try? JSONDecoder().decode([SinkReceipt].self, from: Data(json))) ?? []
    }
}

extension StreamDigest {
    /// The checksum of a `SinkReceipt` for some bytes.
    package static func sha256(of bytes: [UInt8]) -> String { StreamDigest(bytes).sha256 }
}

extension SinkLabel {
    /// Nil for what is none, or of a newer version.
    package init?(json: [UInt8]) {
        guard let label = Self.decoded(json), label.version == 1 else { return nil }
        self = label
    }

    /// Whether some bytes are the label of a later release, whatever else they contain.
    package static func isNewer(_ json: [UInt8]) -> Bool {
        struct Versioned: Decodable { let version: Int }
        return (try? JSONDecoder().decode(Versioned.self, from: Data(json))).map { $0.version > 1 } == true
    }
}
