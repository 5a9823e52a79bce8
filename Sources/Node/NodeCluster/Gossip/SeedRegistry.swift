// Where nodes leave their addresses for each other: a bucket prefix or a shared folder. Entries are files whose names say
// everything (`SeedEntryName`).

import ClusterModel
import FoundationEssentials
import Glibc
import ObjectStorage
import SystemPackage
import SystemSupport

/// A file in a seed registry.
package struct RegistryFile: Hashable, Sendable {
    package let name: String
    /// On the registry's own clock.
    let writtenSeconds: Int64
}

/// The storage behind a seed such as `s3://bucket/prefix` or `/mnt/shared/seeds`. No call blocks the cooperative pool.
package protocol SeedRegistry: Sendable {
    /// The files whose names begin with `prefix`; about `Limits.memberCount` at most.
    func list(prefix: String) async throws -> [RegistryFile]
    /// Creates a file, or renews its modification time.
    func touch(_ name: String) async throws
    /// Deletes a file. One that does not exist is no error.
    func delete(_ name: String) async throws
}

/// Tells registries from addresses among the configured seeds.
package enum SeedRegistries {
    /// Whether a seed names a registry and not a host.
    package static func isRegistry(_ seed: String) -> Bool { seed.hasPrefix("/") || seed.hasPrefix("s3://") }

    /// Throws when the seed is not a usable location.
    package static func open(_ seed: String, _ stores: RemoteStores) throws(OperationError) -> any SeedRegistry {
        if seed.hasPrefix("/") { return FolderRegistry(path: seed) }
        let folder = seed.hasSuffix("/") ? seed : seed + "/"
        guard let location = S3Location(SourceReference(bytes: Array(folder.utf8))) else {
            throw OperationError(
                "the seed \(seed) is not a valid S3 location", hint: "expected s3://BUCKET/PREFIX", kind: .configuration
            )
        }
        return BucketRegistry(s3: stores.s3, folder: location)
    }
}

/// A registry in an object store.
struct BucketRegistry: SeedRegistry {
    let s3: S3Client
    /// Its key is empty or ends with a slash.
    let folder: S3Location

    private func location(_ name: String) -> S3Location {
        folder.with(key: folder.key + Array(name.utf8))
    }

    func list(prefix: String) async throws -> [RegistryFile] {
        var files: [RegistryFile] = []
        var token: String?
        repeat {
            let page: ListedPage = try await s3.page(location(prefix), token: token)
            token = page.continuationToken
            files += page.objects.map { object in
                RegistryFile(
                    name: String(decoding: object.key.dropFirst(folder.key.count), as: UTF8.self),
                    writtenSeconds: object.fingerprint.modifiedNanoseconds / 1_000_000_000)
            }
        } while token != nil && files.count < Limits.memberCount
        return files
    }

    func touch(_ name: String) async throws { try await s3.put(location(name), [UInt8(ascii: "\n")]) }

    func delete(_ name: String) async throws { try await s3.delete(location(name)) }
}

/// A registry in a folder that all machines mount. The folder is never created: that would hide a missing mount.
struct FolderRegistry: SeedRegistry {
    let path: String
    private let queue = BlockingQueue("seed-folder")

    private func failure(_ verb: String) -> OperationError {
        OperationError("cannot \(verb) \(path): \(Errno.latest.reason)")
    }

    func list(prefix: String) async throws -> [RegistryFile] {
        try await queue.run {
            guard access(path, R_OK | X_OK) == 0 else { throw failure("read") }
            let names = try FileManager.default.contentsOfDirectory(atPath: path).filter { $0.hasPrefix(prefix) }
            return names.prefix(Limits.memberCount).compactMap { name -> RegistryFile? in
                // Another node may have deleted it since.
                let attributes = try? FileManager.default.attributesOfItem(atPath: path + "/" + name)
                guard let written = attributes?[.modificationDate] as? Date,
                    let seconds = Int64(exactly: written.timeIntervalSince1970.rounded(.down))
                else { return nil }
                return RegistryFile(name: name, writtenSeconds: max(0, seconds))
            }
        }
    }

    func touch(_ name: String) async throws {
        try await queue.run {
            let descriptor = ProtectedFiles.open(
                Array("\(path)/\(name)".utf8), flags: O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, mode: 0o644)
            guard descriptor >= 0 else { throw failure("write to") }
            defer { close(descriptor) }
            // Without a given time, a network file system uses its server's clock.
            guard futimens(descriptor, nil) == 0 else { throw failure("write to") }
        }
    }

    func delete(_ name: String) async throws {
        try await queue.run {
            guard unlink(path + "/" + name) == 0 || errno == ENOENT else { throw failure("delete from") }
        }
    }
}
