// The options of a batch in each message that has them (docs/internals/protocol.md#options).
//
// Messages carry name/value pairs. Release 0.1 reads only its own fields, so those are written too, and are read where a
// message has no pairs. It would silently ignore a later option: such a message names a set of models that it refuses.

import ClusterModel

/// The set of models that makes release 0.1 refuse a message.
private let refusedModels: String = "needs-0.2"

extension [Ocr_V1_OptionMessage] {
    fileprivate init(_ values: [String: String]) {
        self = values.sorted { $0.key < $1.key }.map { name, value in
            var message = Ocr_V1_OptionMessage()
            (message.name, message.value) = (name, value)
            return message
        }
    }

    fileprivate init(_ profile: Profile) {
        self.init(Dictionary(uniqueKeysWithValues: profile.pairs.map { ($0.name, $0.value) }))
    }

    fileprivate var values: [String: String] { Dictionary(map { ($0.name, $0.value) }) { _, last in last } }
}

extension Ocr_V1_ProfileMessage {
    /// What is asked for, by the names of `Profile.options`.
    package var asked: [String: String] {
        get {
            guard options.isEmpty else { return options.values }
            let fields: [String: String?] = [
                "psm": hasPageSegmentationMode ? String(pageSegmentationMode) : nil, "dpi": hasDpi ? String(dpi) : nil,
                "outputs": outputs.isEmpty ? nil : outputs.joined(separator: ","), "models": hasModels ? models : nil,
                "rotate_pages": hasRotatePages ? String(rotatePages) : nil, "deskew": hasDeskew ? String(deskew) : nil,
                "quality": hasQuality ? quality : nil, "shrink": hasShrink ? String(shrink) : nil,
                "reader": hasReader ? reader : nil,
            ]
            return fields.compactMapValues(\.self)
        }
        set {
            self = Self()
            if let value = newValue["psm"].flatMap({ UInt32($0) }) { pageSegmentationMode = value }
            if let value = newValue["dpi"].flatMap({ UInt32($0) }) { dpi = value }
            outputs = newValue["outputs"]?.split(separator: ",").map(String.init) ?? []
            if let value = newValue["models"] { models = value }
            if let value = newValue["rotate_pages"].flatMap(Bool.init) { rotatePages = value }
            if let value = newValue["deskew"].flatMap(Bool.init) { deskew = value }
            if let value = newValue["quality"] { quality = value }
            if let value = newValue["shrink"].flatMap(Bool.init) { shrink = value }
            if let value = newValue["reader"] { reader = value }
            if asked.count < newValue.count || quality == OptionPair.bestQuality.value { models = refusedModels }
            options = .init(newValue)
        }
    }

    /// What is asked for here, over `defaults` for what is left out. Throws a refusal for a value that does not exist.
    package func applied(to defaults: Profile) throws(OperationError) -> Profile { try defaults.applying(asked) }
}

extension Ocr_V1_RedoRequest {
    /// The options that a second pass changes, by the names of `Profile.options`.
    package var asked: [String: String] {
        get {
            guard options.isEmpty else { return options.values }
            let fields: [String: String?] = [
                "models": hasModels ? models : nil, "quality": hasQuality ? quality : nil,
                "reader": hasReader ? reader : nil,
                "rotate_pages": rotatePages ? "true" : nil,
            ]
            return fields.compactMapValues(\.self)
        }
        set {
            options = []
            if let value = newValue["models"] { models = value } else { clearModels() }
            if let value = newValue["quality"] { quality = value } else { clearQuality() }
            if let value = newValue["reader"] { reader = value } else { clearReader() }
            rotatePages = newValue["rotate_pages"] == "true"
            if asked.count < newValue.count || quality == OptionPair.bestQuality.value { models = refusedModels }
            options = .init(newValue)
        }
    }
}

extension Ocr_V1_BatchDetail {
    /// The options of the batch.
    package var profile: Profile {
        get {
            let fields: [String: String] = [
                "psm": String(pageSegmentationMode), "dpi": hasDpi ? String(dpi) : "",
                "outputs": outputs.joined(separator: ","),
                "models": models, "rotate_pages": String(rotatePages), "deskew": String(deskew), "quality": quality,
                "shrink": String(shrink), "reader": reader,
            ]
            let values: [String: String] = options.isEmpty ? fields.filter { !$0.value.isEmpty } : options.values
            return Profile(pairs: values.map(OptionPair.init)) ?? .standard
        }
        set {
            options = .init(newValue)
            pageSegmentationMode = UInt32(clamping: newValue.pageSegmentationMode)
            if let value = newValue.dpi { dpi = UInt32(clamping: value) }
            outputs = newValue.outputs.map(\.rawValue)
            models = newValue.models.rawValue
            rotatePages = newValue.rotatesPages
            deskew = newValue.deskews
            quality = newValue.quality.rawValue
            shrink = newValue.shrinks
            if let name = newValue.reader { reader = name }
        }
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
        options = .init(profile)
        if !profile.laterPairs.isEmpty { models = refusedModels }
    }

    func profile() throws(PacketError) -> Profile {
        guard options.isEmpty else {
            guard let profile = Profile(pairs: options.map { OptionPair($0.name, $0.value) }) else {
                throw .malformed("options")
            }
            return profile
        }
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
        guard !hasReader || ReaderName.isValid(reader) else { throw .malformed("name of a fallback engine") }
        return Profile(
            pageSegmentationMode: mode, dpi: hasDpi ? Int(dpi) : nil, outputs: outputs, models: models,
            rotatesPages: rotatesPages, deskews: deskews, quality: quality, shrinks: shrinks,
            reader: hasReader ? reader : nil)
    }
}
