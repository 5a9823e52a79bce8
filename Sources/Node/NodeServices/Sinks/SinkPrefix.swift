// A sink in an object store.

import ClusterModel
import ImageSources
import ObjectStorage
import Results
import SystemPackage
import SystemSupport

/// A prefix; its files are the objects whose keys continue it with a slash and a name.
struct SinkPrefix: SinkStorage {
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
            let found: ListedPage
            do throws(StoreError) {
                found = try await s3.page(base, startAfter: after, limit: 1)
            } catch {
                throw SinkError(error.text)
            }
            guard let key = found.objects.first?.key.dropFirst(base.key.count) else { break }
            let name = key.prefix { $0 != UInt8(ascii: "/") }
            // "0" follows "/", so a key that continues with it sorts after everything under the child prefix.
            after = base.key + name + (name.count < key.count ? [UInt8(ascii: "0")] : [])
            if name.count < key.count { names.append(String(decoding: name, as: UTF8.self)) }
        }
        return names
    }

    func hasEntries() async throws(SinkError) -> Bool {
        do throws(StoreError) {
            return try await !s3.page(objectLocation(""), startAfter: objectLocation("").key, limit: 1).objects.isEmpty
        } catch {
            throw SinkError(error.text)
        }
    }

    func objects(_ body: ([SinkObject]) async throws -> Void) async throws {
        let base = objectLocation("")
        var token: String?
        var after: [UInt8]?
        while true {
            let page: ListedPage
            do throws(StoreError) { page = try await s3.page(base, token: token, startAfter: after) } catch {
                throw SinkError(error.text)
            }
            let names = page.objects.map { $0.key.dropFirst(base.key.count) }
            try await body(
                zip(names, page.objects).filter { !$0.0.contains(UInt8(ascii: "/")) }.map { name, object in
                    SinkObject(name: String(decoding: name, as: UTF8.self), byteCount: object.fingerprint.byteCount)
                })
            guard let next = page.continuationToken else { return }
            guard next != token else { throw SinkError("the listing of \(text) repeats itself") }
            (token, after) = (next, nil)
            // A folder of PDFs may have millions, and is skipped: "0" follows "/".
            if let last = names.last, let slash = last.firstIndex(of: UInt8(ascii: "/")) {
                (token, after) = (nil, base.key + last[..<slash] + [UInt8(ascii: "0")])
            }
        }
    }

    func contents(_ name: String, limit: Int) async throws(SinkError) -> [UInt8]? {
        var bytes: [UInt8] = []
        do throws(StoreError) {
            let transfer = try stores.transfer(objectLocation(name).source, expected: nil)
            _ = try await transfer.open()
            while bytes.count <= limit, let piece = try await transfer.next() { bytes += piece }
        } catch {
            if error.kind == .missing { return nil }
            throw SinkError(error.text)
        }
        guard bytes.count <= limit else { throw Self.oversized("\(text)/\(name)", limit: limit) }
        return bytes
    }

    func read(_ name: String, _ body: ([UInt8]) throws -> Void) async throws {
        do {
            let transfer = try stores.transfer(objectLocation(name).source, expected: nil)
            _ = try await transfer.open()
            while let piece = try await transfer.next() { try body(piece) }
        } catch let error as StoreError {
            throw SinkError(error.text)
        }
    }

    func write(_ name: String, _ bytes: [UInt8]) async throws(SinkError) {
        do throws(StoreError) { try await s3.put(objectLocation(name), bytes) } catch { throw SinkError(error.text) }
    }

    func write(_ components: [[UInt8]], from file: OpenFile) async throws {
        let key: [UInt8] = objectLocation("").key + components.joined(separator: [UInt8(ascii: "/")])
        guard key.count <= S3Location.keyByteCount else {
            throw Failure(
                .unsupportedFormat, "its name in the sink would be longer than \(S3Location.keyByteCount) bytes")
        }
        let (disk, descriptor) = (BlockingQueue("sink-file"), FileDescriptor(rawValue: file.descriptor))
        func refusal() async throws -> StoreError? {
            try await upload(to: location.with(key: key)) { offset, count in
                try await disk.run {
                    try descriptor.seek(offset: offset, from: .start)
                    return try descriptor.read(upTo: count)
                }
            }
        }
        guard var error = try await refusal() else { return }
        var control: StoreReply.Control = .unknown
        if let reply = error.reply, reply.needsControl, let folder = components.first,
            try await accepts(byteCount: file.facts.byteCount, in: String(decoding: folder, as: UTF8.self))
        {
            // The store may have recovered between the two requests.
            guard let again = try await refusal() else { return }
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
        let error: StoreError? = try await upload(to: objectLocation(name)) { offset, count in
            [UInt8](repeating: 0, count: min(count, Int(byteCount - offset)))
        }
        guard error == nil else { return false }
        try await write(name, [])
        return true
    }

    /// Uploads the bytes that `piece` gives for each offset and count. Returns the store's error, if there is one.
    private func upload(
        to target: S3Location, _ piece: (Int64, Int) async throws -> [UInt8]
    ) async throws(SinkError) -> StoreError? {
        let object = StreamingUpload(s3, target)
        var offset: Int64 = 0
        do {
            while true {
                let bytes: [UInt8] = try await piece(offset, object.partByteCount)
                guard bytes.count == object.partByteCount else {
                    try await object.finish(bytes)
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

    func begin(_ label: [UInt8], name: String) async throws(SinkError) { try await write(name, label) }
}
