// The fields of a request in the order in which they are written.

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
