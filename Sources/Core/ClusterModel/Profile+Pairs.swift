// A profile as name/value pairs, which is how messages and the ledger carry it (docs/internals/protocol.md#options).

/// One option with its value as text.
package struct OptionPair: Hashable, Sendable {
    package let name: String
    package let value: String

    /// The option that needs the line model.
    package static let bestQuality = OptionPair("quality", Profile.Quality.best.rawValue)
    /// The option that uses the detector of orientation if that is installed.
    package static let autoQuality: OptionPair = OptionPair("quality", Profile.Quality.auto.rawValue)

    /// Most pairs of a profile, and most bytes of a name and of a value.
    package static let countLimit: Int = 64
    private static let nameByteLimit: Int = 32
    private static let valueByteLimit: Int = WordList.byteLimit

    package init(_ name: String, _ value: String) {
        self.name = name
        self.value = value
    }

    /// What a node without one of `Profile.lineModels` says that it lacks.
    package static func requiring(lineModel name: String) -> OptionPair {
        name == Profile.lineModel ? .bestQuality : OptionPair(Profile.recordedModels.name, name)
    }

    /// Whether it can be stored, whatever it means.
    var isWellFormed: Bool {
        (1...Self.nameByteLimit).contains(name.utf8.count) && value.utf8.count <= Self.valueByteLimit
            && name.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "_") }
            && value.utf8.allSatisfy { $0 >= 0x20 || $0 == 0x0A || $0 == 0x0D }
    }
}

extension Profile {
    /// The options that have terms of their own in stored digests and checksums. This list never grows.
    private static let firstNames: Set<String> = [
        "psm", "dpi", "outputs", "models", "rotate_pages", "deskew", "quality", "shrink", "reader",
    ]

    /// The row of an option; nil if this release does not know it.
    package static func option(_ name: String) -> Option? { storedOptions.first { $0.name == name } }

    /// The options that differ from their defaults, by name.
    package var pairs: [OptionPair] { self == .standard ? [] : pairs(of: Self.storedOptions) }

    /// Those of `pairs` that have no such terms. A node that does not know one of them leaves the job to others.
    package var laterPairs: [OptionPair] {
        let laterValues: [String] =
            (outputs.contains(.pdfLayer) ? ["outputs"] : []) + (quality.isLater ? ["quality"] : [])
        // This is asked for every job, and a walk through the table takes as long as a third of its admission.
        let first = Profile(
            pageSegmentationMode: pageSegmentationMode, dpi: dpi, outputs: outputs, models: models,
            rotatesPages: rotatesPages, deskews: deskews, quality: quality, shrinks: shrinks, reader: reader)
        if laterValues.isEmpty, self == first { return [] }
        return pairs(of: Self.laterOptions + laterValues.compactMap(Self.option))
    }

    private static let laterOptions: [Option] = storedOptions.filter { !firstNames.contains($0.name) }

    private func pairs(of options: [Option]) -> [OptionPair] {
        var values: [String: String] = unknownOptions
        for option in options {
            let text: String = option.text(self)
            if text != option.standardText { values[option.name] = text }
        }
        return values.map(OptionPair.init).sorted { $0.name < $1.name }
    }

    /// A profile that another node or an earlier run has written. Keeps what it does not understand; nil for malformed pairs.
    package init?(pairs: [OptionPair]) {
        guard pairs.count <= OptionPair.countLimit, pairs.allSatisfy(\.isWellFormed),
            Set(pairs.map(\.name)).count == pairs.count
        else { return nil }
        self.init()
        for pair in pairs where Self.option(pair.name)?.set(&self, pair.value) != true {
            unknownOptions[pair.name] = pair.value
        }
    }

    /// This profile with what a user asks for. Refuses unknown options and invalid values.
    package func applying(_ asked: [String: String]) throws(OperationError) -> Profile {
        var profile: Profile = self
        for (name, value) in asked.sorted(by: { $0.key < $1.key }) {
            guard let option = Self.options.first(where: { $0.name == name }) else {
                throw .refused(
                    "option-unknown", "this node does not know the option '\(name)'",
                    hint: "upgrade it, or leave the option out")
            }
            guard OptionPair(name, value).isWellFormed, option.set(&profile, value) else { throw option.refusal(value) }
            profile.unknownOptions[name] = nil
        }
        // Normalise the outputs (fixed order, no duplicates, always text), so that equal requests give equal profiles.
        if asked["outputs"] != nil {
            profile.outputs = Output.allCases.filter { [outputs = profile.outputs] in
                $0 == .text || outputs.contains($0)
            }
        }
        return profile
    }
}
