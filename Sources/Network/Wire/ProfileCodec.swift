// The options of a batch in each message that has them, as name/value pairs (docs/internals/protocol.md#options).

import ClusterModel
internal import FoundationEssentials
internal import SwiftProtobuf

extension [Ocr_V1_OptionMessage] {
    /// The pairs for values by the names of `Profile.options`.
    package init(_ values: [String: String]) {
        self = values.sorted { $0.key < $1.key }.map { name, value in
            var message = Ocr_V1_OptionMessage()
            (message.name, message.value) = (name, value)
            return message
        }
    }

    /// Never empty, because release 0.4 reads an empty list as an invalid profile. The standard one names a default.
    init(_ profile: Profile) {
        let values = Dictionary(uniqueKeysWithValues: profile.pairs.map { ($0.name, $0.value) })
        self.init(values.isEmpty ? ["psm": String(profile.pageSegmentationMode)] : values)
    }

    /// Nil if the pairs are malformed.
    var profile: Profile? { Profile(pairs: map { OptionPair($0.name, $0.value) }) }

    /// What a request asks for. One that has only other fields comes from a command whose options would be ignored.
    fileprivate func asked(beside other: UnknownStorage) throws(OperationError) -> [String: String] {
        guard !isEmpty || other.data.isEmpty else { throw PeerRelease.olderCommand }
        return Dictionary(map { ($0.name, $0.value) }) { _, last in last }
    }
}

extension Ocr_V1_ProfileMessage {
    /// Whether a quality level is asked for.
    package var namesQuality: Bool { options.contains { $0.name == OptionPair.autoQuality.name } }

    /// What is asked for here, over `defaults` for what is left out. Throws a refusal for a value that does not exist.
    package func applied(to defaults: Profile) throws(OperationError) -> Profile {
        try defaults.applying(options.asked(beside: unknownFields))
    }
}

extension Ocr_V1_RedoRequest {
    /// The options that a second pass changes, by the names of `Profile.options`.
    package var asked: [String: String] {
        get throws(OperationError) { try options.asked(beside: unknownFields) }
    }
}

extension Ocr_V1_BatchDetail {
    /// The options of the batch.
    package var profile: Profile {
        get { options.profile ?? .standard }
        set { (options, outputs) = (.init(newValue), newValue.outputs.map(\.rawValue)) }
    }
}
