// A sink in an object store.

import ClusterModel
import ImageSources
import ObjectStorage
import SystemPackage
import SystemSupport

/// A prefix; its files are the objects whose keys continue it with a slash and a name.
struct SinkPrefix: SinkStorage {
    private static let pageKeyCount: Int = 1_000

    let s3: S3Client
    /// Without a slash at its end.
    let location: S3Location
    let stores: RemoteStores

    var text: String { location.source.text }

    /// The bucket and key of the object with this name under the prefix.
    private func objectLocation(_ name: String) -> S3Location {
        let slash = location.key.isEmpty ? [] : [UInt8(ascii: "/")]
        return location.with(key: location.key + slash + Array(name.utf8))
    }

    private func page(
        _ prefix: S3Location, token: String? = nil, after: [UInt8]?, limit: Int = pageKeyCount
    ) async throws(SinkError) -> ListedPage {
        do throws(StoreError) {
            return try await s3.page(prefix, token: token, startAfter: after, limit: limit)
        } catch {
            throw SinkError(error.text)
        }
    }

    func child(_ name: String) throws(SinkError) -> any SinkStorage {
        let objectLocation = objectLocation(name)
        guard objectLocation.key.count <= S3Location.keyByteCount / 2 else {
            throw SinkError("\(objectLocation.source.text) is too long for an object key", hint: "use a shorter prefix")
        }
        return SinkPrefix(s3: s3, location: objectLocation, stores: stores)
    }

    func children(limit: Int) async throws(SinkError) -> [String] {
        var names: [String] = []
        let base = objectLocation("")
        var after: [UInt8]?
        // One question for each: behind all keys of the one before.
        while names.count < limit {
            let found: ListedPage = try await page(base, after: after, limit: 1)
            guard let key = found.objects.first?.key.dropFirst(base.key.count) else { break }
            let name = key.prefix { $0 != UInt8(ascii: "/") }
            // "0" follows "/", so a key that continues with it sorts after everything under the child prefix.
            after = base.key + name + (name.count < key.count ? [UInt8(ascii: "0")] : [])
            if name.count < key.count { names.append(String(decoding: name, as: UTF8.self)) }
        }
        return names
    }

    func hasEntries() async throws(SinkError) -> Bool {
        try await !page(objectLocation(""), after: objectLocation("").key, limit: 1).objects.isEmpty
    }

    func objects(_ body: ([SinkObject]) async throws -> Void) async throws { try await list("", body) }

    func objects(below folder: String, _ body: ([SinkObject]) async throws -> Void) async throws {
        try await list(folder + "/", body)
    }

    /// - Parameter folder: empty for the files here, without those in folders.
    private func list(_ folder: String, _ body: ([SinkObject]) async throws -> Void) async throws {
        let base = objectLocation("")
        var token: String?
        var after: [UInt8]?
        while true {
            let page: ListedPage = try await page(objectLocation(folder), token: token, after: after)
            let names = page.objects.map { $0.key.dropFirst(base.key.count) }
            try await body(
                zip(names, page.objects).filter { !folder.isEmpty || !$0.0.contains(UInt8(ascii: "/")) }.map {
                    name, object in
                    let found: SourceFingerprint = object.fingerprint
                    return SinkObject(
                        name: String(decoding: name, as: UTF8.self), byteCount: found.byteCount,
                        tag: Self.tag(found.tag, modified: found.modifiedNanoseconds),
                        isArchived: object.storageClass.isArchived)
                })
            guard let next = page.continuationToken else { return }
            guard next != token else { throw SinkError("the listing of \(text) repeats itself") }
            (token, after) = (next, nil)
            // A folder of PDFs may have millions, and is skipped: "0" follows "/".
            if folder.isEmpty, let last = names.last, let slash = last.firstIndex(of: UInt8(ascii: "/")) {
                (token, after) = (nil, base.key + last[..<slash] + [UInt8(ascii: "0")])
            }
        }
    }

    /// An ETag is only ever compared with another: with KMS or multipart uploads, it is no checksum. Stores differ in
    /// where they quote it.
    private static func tag(_ eTag: (some Sequence<UInt8>)?, modified nanoseconds: Int64 = 0) -> String {
        eTag.map { String(decoding: $0.filter { $0 != UInt8(ascii: "\"") }, as: UTF8.self) } ?? "\(nanoseconds)"
    }

    func read(_ path: [UInt8], _ body: ([UInt8]) throws(SinkError) -> Void) async throws(SinkError) -> SinkObject? {
        do {
            let transfer = try stores.transfer(location.with(key: objectLocation("").key + path).source, expected: nil)
            let found: ObjectMetadata = try await transfer.open()
            var byteCount: Int64 = 0
            while let piece = try await transfer.next() {
                try body(piece)
                byteCount += Int64(piece.count)
            }
            return SinkObject(
                name: String(decoding: path, as: UTF8.self), byteCount: byteCount,
                tag: Self.tag(found.tag, modified: found.modifiedNanoseconds))
        } catch {
            if (error as? StoreError)?.kind == .missing { return nil }
            throw error as? SinkError ?? SinkError("\(error)")
        }
    }

    func canRead(_ path: [UInt8]) async throws(SinkError) -> Bool {
        do throws(StoreError) {
            _ = try await s3.beginning(of: location.with(key: objectLocation("").key + path), count: 1)
            return true
        } catch {
            guard error.kind == .missing else { throw SinkError(error.text) }
            return false
        }
    }

    @discardableResult
    func write(_ name: String, _ bytes: [UInt8]) async throws(SinkError) -> SinkObject {
        do throws(StoreError) {
            let tag: String? = try await s3.put(objectLocation(name), bytes)
            return SinkObject(name: name, byteCount: Int64(bytes.count), tag: Self.tag(tag?.utf8))
        } catch {
            throw SinkError(error.text)
        }
    }

    func write(_ components: [[UInt8]], from file: OpenFile) async throws -> SinkObject {
        let path: [UInt8] = Array(components.joined(separator: [UInt8(ascii: "/")]))
        let key: [UInt8] = objectLocation("").key + path
        guard key.count <= S3Location.keyByteCount else {
            throw Failure(
                .unsupportedFormat, "its name in the sink would be longer than \(S3Location.keyByteCount) bytes")
        }
        let (disk, descriptor) = (BlockingQueue("sink-file"), FileDescriptor(rawValue: file.descriptor))
        var tag: String?
        var written: SinkObject {
            SinkObject(
                name: String(decoding: path, as: UTF8.self), byteCount: file.facts.byteCount, tag: Self.tag(tag?.utf8))
        }
        func refusal() async throws -> StoreError? {
            try await upload(to: location.with(key: key), tag: &tag) { offset, count in
                try await disk.run {
                    try descriptor.seek(offset: offset, from: .start)
                    return try descriptor.read(upTo: count)
                }
            }
        }
        guard var error = try await refusal() else { return written }
        var control: StoreReply.Control = .unknown
        if let reply = error.reply, reply.needsControl, let folder = components.first,
            try await accepts(byteCount: file.facts.byteCount, in: String(decoding: folder, as: UTF8.self))
        {
            // The store may have recovered between the two requests.
            guard let again = try await refusal() else { return written }
            if again.reply == reply { control = .passed }
            error = again
        }
        guard error.reply?.objectFault(control: control) != nil else { throw SinkError(error.text) }
        throw Failure(.sourceUnreadable, "the sink refuses it: \(error.text)")
    }

    /// The control request for a refused file. It has the same size, because quotas and the permissions for multipart
    /// uploads depend on that.
    private func accepts(byteCount: Int64, in folder: String) async throws -> Bool {
        let name: String = folder + "/.writable"
        var tag: String?
        let error: StoreError? = try await upload(to: objectLocation(name), tag: &tag) { offset, count in
            [UInt8](repeating: 0, count: min(count, Int(byteCount - offset)))
        }
        guard error == nil else { return false }
        try await write(name, [])
        return true
    }

    /// Uploads the bytes that `piece` gives for each offset and count. Returns the store's error, if there is one.
    ///
    /// - Parameter tag: gets the ETag.
    private func upload(
        to target: S3Location, tag: inout String?, _ piece: (Int64, Int) async throws -> [UInt8]
    ) async throws(SinkError) -> StoreError? {
        let object = StreamingUpload(s3, target)
        var offset: Int64 = 0
        do {
            while true {
                let bytes: [UInt8] = try await piece(offset, object.partByteCount)
                guard bytes.count == object.partByteCount else {
                    tag = try await object.finish(bytes)
                    if offset > 0 { await removeLeftovers(of: target) }
                    return nil
                }
                try await object.append(bytes)
                offset += Int64(bytes.count)
            }
        } catch {
            try? await object.abandon()
            guard let error = error as? StoreError else { throw SinkError("\(error)") }
            return error
        }
    }

    /// Aborts the uploads of machines that died while they wrote the same object, whose parts would be billed for ever. A node
    /// that is still writing tries again. The permission for this is optional.
    private func removeLeftovers(of target: S3Location) async {
        for upload in (try? await s3.openUploads(target)) ?? [] { try? await s3.abortUpload(target, upload: upload) }
    }

    func begin(_ label: [UInt8], name: String) async throws(SinkError) { try await write(name, label) }
}
