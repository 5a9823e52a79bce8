// The messages' fields in the order in which they are written.

import ClusterModel

extension ImageLimits {
    func write(to writer: inout ByteWriter) {
        for value in [pixels, bytes, pages, side] { writer.integer(Int64(value)) }
    }

    init?(from reader: inout ByteReader) {
        var values: [Int] = []
        for _ in 0..<4 {
            guard let value = reader.integer(Int64.self), value >= 0 else { return nil }
            values.append(Int(value))
        }
        self.init(pixels: values[0], bytes: values[1], pages: values[2], side: values[3])
    }
}

extension WorkerHello {
    func write(to writer: inout ByteWriter) {
        writer.integer(protocolVersion)
        writer.integer(UInt32(clamping: slot))
        writer.integer(parentPID)
        writer.string(tessdata)
        writer.string(bestTessdata ?? "")
        writer.string(adaptedModels ?? "")
        writer.string(lineModel ?? "")
        writer.integer(Int8(clamping: niceness))
        writer.integer(memoryLimitBytes)
        writer.integer(softDeadlineMs)
        writer.integer(cpuLimitSeconds)
        limits.write(to: &writer)
        writer.integer(sandbox.rawValue)
        writer.string(fastEngineOff ?? "")
        writer.string(language ?? "")
        writer.string(cachedSelfTests)
        writer.flag(loadsOptionalCodecs)
    }

    init?(from reader: inout ByteReader) {
        guard let version = reader.integer(UInt16.self), let slot = reader.integer(UInt32.self),
            let parentPID = reader.integer(Int32.self), let tessdata = reader.string(),
            let bestTessdata = reader.string(), let adapted = reader.string(), let lineModel = reader.string(),
            let niceness = reader.integer(Int8.self),
            let memory = reader.integer(UInt64.self),
            let soft = reader.integer(UInt32.self), let cpu = reader.integer(UInt32.self),
            let limits = ImageLimits(from: &reader),
            let sandbox = reader.integer(UInt8.self).flatMap(SandboxPolicy.init(rawValue:)),
            let fastEngineOff = reader.string(), let language = reader.string(), let cachedSelfTests = reader.string(),
            let loadsOptionalCodecs = reader.flag()
        else { return nil }
        self.init(
            slot: Int(slot), parentPID: parentPID, tessdata: tessdata,
            bestTessdata: bestTessdata.isEmpty ? nil : bestTessdata, lineModel: lineModel.isEmpty ? nil : lineModel,
            niceness: Int(niceness), memoryLimitBytes: memory,
            softDeadlineMs: soft, cpuLimitSeconds: cpu, limits: limits, sandbox: sandbox,
            fastEngineOff: fastEngineOff.isEmpty ? nil : fastEngineOff, language: language.isEmpty ? nil : language,
            cachedSelfTests: cachedSelfTests, loadsOptionalCodecs: loadsOptionalCodecs)
        adaptedModels = adapted.isEmpty ? nil : adapted
        protocolVersion = version
    }
}

extension EngineReport {
    func write(to writer: inout ByteWriter) {
        writer.flag(isFast)
        switch self {
        case .fast(let networks): writer.string(networks ?? "")
        case .library(let reason): writer.string(reason)
        }
    }

    init?(from reader: inout ByteReader) {
        guard let isFast = reader.flag(), let text = reader.string() else { return nil }
        self = isFast ? .fast(networks: text.isEmpty ? nil : text) : .library(because: text)
    }
}

extension WorkerReady {
    func write(to writer: inout ByteWriter) {
        writer.integer(protocolVersion)
        writer.integer(sandbox.policy.rawValue)
        for value in [sandbox.landlockABI, sandbox.landlockError, sandbox.seccompError] {
            writer.integer(Int32(clamping: value))
        }
        for value in [sandbox.seccomp, sandbox.noNewPrivileges, sandbox.noCapabilities] { writer.flag(value) }
        engine.write(to: &writer)
        writer.string(passedSelfTest ?? "")
    }

    init?(from reader: inout ByteReader) {
        guard let version = reader.integer(UInt16.self),
            let policy = reader.integer(UInt8.self).flatMap(SandboxPolicy.init(rawValue:)),
            let landlock = reader.integer(Int32.self), let landlockError = reader.integer(Int32.self),
            let seccompError = reader.integer(Int32.self), let seccomp = reader.flag(),
            let noNewPrivileges = reader.flag(), let noCapabilities = reader.flag(),
            let engine = EngineReport(from: &reader), let passedSelfTest = reader.string()
        else { return nil }
        self.init(
            sandbox: SandboxReport(
                policy: policy, landlockABI: Int(landlock), seccomp: seccomp, noNewPrivileges: noNewPrivileges,
                noCapabilities: noCapabilities, landlockError: Int(landlockError), seccompError: Int(seccompError)),
            engine: engine, passedSelfTest: passedSelfTest.isEmpty ? nil : passedSelfTest)
        protocolVersion = version
    }
}

extension Profile {
    fileprivate init?(from reader: inout ByteReader) {
        self.init()
        for option in Self.storedOptions {
            guard let text = reader.string(), option.set(&self, text) else { return nil }
        }
    }
}

extension WorkerRequest {
    func write(to writer: inout ByteWriter) {
        writer.integer(key.bits.high)
        writer.integer(key.bits.low)
        writer.string(language)
        for option in Profile.storedOptions { writer.string(option.text(profile)) }
        switch pages {
        case .all:
            writer.integer(UInt32(0))
            writer.integer(UInt32(0))
        case .pages(let first, let last):
            writer.integer(UInt32(clamping: first))
            writer.integer(UInt32(clamping: last))
        }
        limits.write(to: &writer)
        writer.integer(engine.rawValue)
        writer.flag(isRepeated)
        writer.integer(step?.rawValue ?? 0)
        writer.integer(UInt16(clamping: pictureSidePixels))
        writer.integer(UInt8(clamping: lostPages.count))
        for page in lostPages.prefix(Int(UInt8.max)) {
            writer.integer(UInt32(clamping: page.number))
            writer.integer(page.failure.code.rawValue)
            writer.string(page.failure.detail)
        }
        writer.flag(existingOCR != nil)
        for text in existingOCR.map({ [$0.name, $0.imageName, $0.problem ?? ""] }) ?? [] { writer.string(text) }
        writer.bytes += existingOCR?.bytes ?? revisedResult
    }

    init?(from reader: inout ByteReader) {
        guard let high = reader.integer(UInt64.self), let low = reader.integer(UInt64.self),
            let language = reader.string(), let profile = Profile(from: &reader),
            let first = reader.integer(UInt32.self), let last = reader.integer(UInt32.self),
            let limits = ImageLimits(from: &reader),
            let engine = reader.integer(UInt8.self).flatMap(EngineUse.init(rawValue:)),
            let isRepeated = reader.flag(), let step = reader.integer(UInt8.self),
            let pictureSide = reader.integer(UInt16.self), let lostCount = reader.integer(UInt8.self)
        else { return nil }
        var lostPages: [LostPage] = []
        for _ in 0..<lostCount {
            guard let number = reader.integer(UInt32.self),
                let code = reader.integer(UInt16.self).flatMap(Failure.Code.init(rawValue:)),
                let detail = reader.string()
            else { return nil }
            lostPages.append(LostPage(number: Int(number), failure: Failure(code, detail)))
        }
        self.init(
            key: JobKey(Bits128(high: high, low: low)), language: language, profile: profile,
            pages: first == 0 ? .all : .pages(first: Int(first), last: Int(last)), limits: limits,
            engine: engine, isRepeated: isRepeated, lostPages: lostPages, pictureSidePixels: Int(pictureSide))
        self.step = AssemblyStep(rawValue: step)
        guard let hasExistingOCR = reader.flag() else { return nil }
        guard hasExistingOCR else {
            revisedResult = Array(reader.rest())
            return
        }
        guard let name = reader.string(), let image = reader.string(), let problem = reader.string() else { return nil }
        var existing = ExistingOCR(name: name, imageName: image)
        (existing.bytes, existing.problem) = (Array(reader.rest()), problem.isEmpty ? nil : problem)
        existingOCR = existing
    }
}
