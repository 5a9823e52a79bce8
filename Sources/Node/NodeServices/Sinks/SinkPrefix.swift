// A sink in an object store.

import ClusterModel
import ObjectStorage

/// A prefix; its files are the objects whose keys continue it with a slash and a name.
struct SinkPrefix: SinkStorage {
    let s3: S3Client
    /// Without a slash at its end.
    let location: S3Location
    let stores: RemoteStores

    var text: String { location.source.text }

    private func place(_ name: String) -> S3Location {
        let slash = location.key.isEmpty ? [] : [UInt8(ascii: "/")]
        return S3Location(bucket: location.bucket, key: location.key + slash + Array(name.utf8))
    }

    func child(_ name: String) throws(SinkError) -> any SinkStorage {
        let place = place(name)
        guard place.key.count <= S3Location.keyByteCount / 2 else {
            throw SinkError("\(place.source.text) is too long for an object key", hint: "use a shorter prefix")
        }
        return SinkPrefix(s3: s3, location: place, stores: stores)
    }

    func children(limit: Int) async throws(SinkError) -> [String] {
        var names: [String] = []
        let base = place("")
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
            // "0" follows "/": what begins with it comes behind everything in the place.
            after = base.key + name + (name.count < key.count ? [UInt8(ascii: "0")] : [])
            if name.count < key.count { names.append(String(decoding: name, as: UTF8.self)) }
        }
        return names
    }

    func names(_ body: ([String]) async throws -> Void) async throws {
        let base = place("")
        var pages = S3Listing(s3, base).makeAsyncIterator()
        while true {
            let page: ListedPage?
            do throws(StoreError) { page = try await pages.next() } catch { throw SinkError(error.text) }
            guard let page else { return }
            let names = page.objects.map { $0.key.dropFirst(base.key.count) }
            try await body(names.filter { !$0.contains(UInt8(ascii: "/")) }.map { String(decoding: $0, as: UTF8.self) })
        }
    }

    func contents(_ name: String, limit: Int) async throws(SinkError) -> [UInt8]? {
        var bytes: [UInt8] = []
        do throws(StoreError) {
            let transfer = try stores.transfer(place(name).source, expected: nil)
            _ = try await transfer.open()
            while bytes.count <= limit, let piece = try await transfer.next() { bytes += piece }
        } catch {
            if error.kind == .missing { return nil }
            throw SinkError(error.text)
        }
        return bytes.count <= limit ? bytes : nil
    }

    func read(_ name: String, _ body: ([UInt8]) throws -> Void) async throws {
        do {
            let transfer = try stores.transfer(place(name).source, expected: nil)
            _ = try await transfer.open()
            while let piece = try await transfer.next() { try body(piece) }
        } catch let error as StoreError {
            throw SinkError(error.text)
        }
    }

    func write(_ name: String, _ bytes: [UInt8]) async throws(SinkError) {
        do throws(StoreError) { try await s3.put(place(name), bytes) } catch { throw SinkError(error.text) }
    }

    func begin(_ label: [UInt8], name: String) async throws(SinkError) { try await write(name, label) }
}
