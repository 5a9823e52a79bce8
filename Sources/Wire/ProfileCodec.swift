// The options of a batch in each message that has them: asked for by a command, told to it, and copied between nodes.

package import ClusterModel

extension Ocr_V1_ProfileMessage {
    /// What is asked for here, over `defaults` for what is left out. Throws a refusal for a value that does not exist.
    package func applied(to defaults: Profile) throws(AdminError) -> Profile {
        var profile = defaults
        if hasPageSegmentationMode { profile.pageSegmentationMode = Int(pageSegmentationMode) }
        if hasDpi { profile.dpi = Int(dpi) }
        if !outputs.isEmpty {
            let asked = try outputs.sorted().map { name throws(AdminError) in try Profile.Output(asked: name) }
            // One order, each once and the text always: the same wishes are the same profile.
            profile.outputs = Profile.Output.allCases.filter { $0 == .text || asked.contains($0) }
        }
        if hasModels { profile.models = try Profile.ModelSet(asked: models) }
        if hasRotatePages { profile.rotatesPages = rotatePages }
        if hasDeskew { profile.deskews = deskew }
        if hasQuality { profile.quality = try Profile.Quality(asked: quality) }
        if hasShrink { profile.shrinks = shrink }
        if hasReader { profile.reader = reader.isEmpty ? nil : reader }
        guard Profile.pageSegmentationModes.contains(profile.pageSegmentationMode) else {
            throw .refused(
                "psm", "page segmentation mode \(profile.pageSegmentationMode) does not recognise text",
                hint: "use 1 or 3...13")
        }
        if let dpi = profile.dpi, !Profile.resolutions.contains(dpi) {
            throw .refused("dpi", "\(dpi) dpi is out of range", hint: "use 70...2400")
        }
        return profile
    }
}

extension Ocr_V1_BatchDetail {
    /// Fills in the options of the batch.
    package mutating func set(_ profile: Profile) {
        pageSegmentationMode = UInt32(clamping: profile.pageSegmentationMode)
        if let value = profile.dpi { dpi = UInt32(clamping: value) }
        outputs = profile.outputs.map(\.rawValue)
        models = profile.models.rawValue
        rotatePages = profile.rotatesPages
        deskew = profile.deskews
        quality = profile.quality.rawValue
        shrink = profile.shrinks
        if let name = profile.reader { reader = name }
    }
}

extension Ocr_V1_BatchMessage {
    mutating func set(_ profile: Profile) {
        pageSegmentationMode = UInt32(clamping: profile.pageSegmentationMode)
        if let value = profile.dpi { dpi = UInt32(clamping: value) }
        outputs = profile.outputs.map(\.rawValue)
        if profile.models != .fast { models = profile.models.rawValue }
        rotatesPages = profile.rotatesPages
        deskews = profile.deskews
        if profile.quality != .plain { quality = profile.quality.rawValue }
        shrinks = profile.shrinks
        if let name = profile.reader { reader = name }
    }

    func profile() throws(PacketError) -> Profile {
        let mode = Int(pageSegmentationMode)
        guard Profile.pageSegmentationModes.contains(mode) else { throw .malformed("page segmentation mode") }
        guard !hasDpi || Profile.resolutions.contains(Int(dpi)) else { throw .malformed("dpi") }
        guard outputs.count <= CoordinationCodec.outputCount else { throw .malformed("number of outputs") }
        guard let outputs = Profile.Output.all(named: outputs) else { throw .malformed("output") }
        guard let models = hasModels ? Profile.ModelSet(rawValue: models) : .fast else {
            throw .malformed("set of models")
        }
        guard let quality = hasQuality ? Profile.Quality(rawValue: quality) : .plain else {
            throw .malformed("quality")
        }
        guard !hasReader || ReaderName.isValid(reader) else { throw .malformed("name of a reader") }
        return Profile(
            pageSegmentationMode: mode, dpi: hasDpi ? Int(dpi) : nil, outputs: outputs, models: models,
            rotatesPages: rotatesPages, deskews: deskews, quality: quality, shrinks: shrinks,
            reader: hasReader ? reader : nil)
    }
}

/// An option whose values are a few names.
package protocol ProfileChoice: CaseIterable, RawRepresentable<String> {
    /// What people call the option, and the code with which an unknown name is refused.
    static var refusal: (noun: String, code: String) { get }
}

extension ProfileChoice {
    /// The value that somebody has asked for by its name. Throws a refusal that lists the names.
    package init(asked name: String) throws(AdminError) {
        guard let value = Self(rawValue: name) else {
            throw .refused(
                Self.refusal.code, "unknown \(Self.refusal.noun) '\(name)'",
                hint: "expected one of \(Self.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        self = value
    }
}

extension Profile.Output: ProfileChoice {
    package static let refusal = (noun: "output", code: "output-unknown")
}

extension Profile.ModelSet: ProfileChoice {
    package static let refusal = (noun: "set of models", code: "models-unknown")
}

extension Profile.Quality: ProfileChoice {
    package static let refusal = (noun: "quality", code: "quality-unknown")
}
