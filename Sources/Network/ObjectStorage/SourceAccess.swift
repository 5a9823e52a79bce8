// Sends the control requests that tell one forbidden or missing source from a bucket or server that refuses all of them,
// as during the edit of a policy or the restart of a gateway's backend. `StoreReply` decides.

import AsyncHTTPClient
package import ClusterModel
import Synchronization

/// What one node has been able to read.
package final class SourceAccess: Sendable {
    /// A source that should be readable.
    private struct Witness {
        let source: SourceReference
        let byteCount: Int64?
        let isConfined: Bool
    }

    /// More than one, because a witness may itself have become forbidden.
    private static let witnessCount: Int = 2
    private static let hostCount: Int = 1_024
    /// Listed objects that are tried as controls, and folders that are listed to find them.
    private static let neighbourCount: Int = 4
    private static let folderCount: Int = 4

    private let s3: S3Client
    /// The latest sources that were read, by bucket or server.
    private let witnesses: Mutex<[String: [Witness]]> = Mutex([:])

    init(_ s3: S3Client) { self.s3 = s3 }

    /// Notes that a source was opened. Throws if its server now answers with an HTML page in place of other files too.
    package func noteOpened(
        _ source: SourceReference, _ metadata: ObjectMetadata, isConfined: Bool
    ) async throws(StoreError) {
        guard metadata.isHTML, S3Location(source) == nil else {
            return remember(Witness(source: source, byteCount: metadata.byteCount, isConfined: isConfined))
        }
        let others: [Witness] = witnesses(besides: source)
        for witness in others { if case .success(isHTML: false) = await touch(witness) { return } }
        guard others.isEmpty else {
            throw StoreError(.unavailable, "\(source.withoutSecrets.text): its server sends HTML in place of all files")
        }
    }

    /// How a job ends whose source gave an error.
    package func failure(of source: SourceReference, after error: StoreError, isConfined: Bool) async -> Failure {
        guard let reply = error.reply, reply.needsControl else { return error.failure }
        // A signature is the credential of this URL alone, and those of the witnesses expire with it.
        if error.kind == .denied, source != source.withoutSecrets { return error.failure }
        let control: StoreReply.Control = await control(for: source, after: error)
        if control == .passed {
            // The store may have recovered between the two requests.
            guard
                case .failure(let again) = await touch(Witness(source: source, byteCount: nil, isConfined: isConfined)),
                again.reply == reply
            else { return Failure(.sourceUnreachable, error.text) }
        }
        if let kind = reply.objectFault(control: control) { return StoreError(kind, error.text).failure }
        return Failure(.sourceUnreachable, (control == .failed ? "other files there fail too: " : "") + error.text)
    }

    private func control(for source: SourceReference, after error: StoreError) async -> StoreReply.Control {
        var control: StoreReply.Control = .unknown
        for witness in witnesses(besides: source) {
            switch await touch(witness) {
            case .success: return .passed
            case .failure(let other): if other.kind == .unavailable || other.kind == error.kind { control = .failed }
            }
        }
        guard let location = S3Location(source) else { return control }
        for witness in await neighbours(of: location) {
            if case .success = await touch(witness) {
                remember(witness)
                return .passed
            }
            control = .failed
        }
        return control
    }

    /// The nearest objects that are probably scans too. A sink or the seeds in the same bucket would prove nothing.
    private func neighbours(of location: S3Location) async -> [Witness] {
        let slash = UInt8(ascii: "/")
        let suffix: ArraySlice<UInt8> = location.key.lastIndex(of: UInt8(ascii: ".")).map { location.key[$0...] } ?? []
        let ends: [Int] = [0] + location.key.indices.filter { location.key[$0] == slash }.map { $0 + 1 }
        var found: [ListedObject] = []
        for end in ends.reversed().prefix(Self.folderCount) where found.count < Self.neighbourCount {
            guard let page = try? await s3.page(location.with(key: Array(location.key[..<end]))) else { break }
            let others: [ListedObject] = page.objects.filter {
                $0.key != location.key && $0.fingerprint.byteCount > 0 && !$0.storageClass.isArchived
                    && !found.contains($0)
            }
            let alike: [ListedObject] = others.filter { !suffix.isEmpty && $0.key.suffix(suffix.count) == suffix }
            let takesAny: Bool = end == ends.last && alike.count < Self.neighbourCount
            let candidates: [ListedObject] =
                takesAny ? others.filter { alike.contains($0) || !$0.key.dropFirst(end).contains(slash) } : alike
            // Spread out, because forbidden objects tend to be adjacent.
            let count: Int = min(candidates.count, Self.neighbourCount)
            found += (0..<count).map { candidates[$0 * (candidates.count - 1) / max(1, count - 1)] }
        }
        return found.map {
            Witness(source: location.with(key: $0.key).source, byteCount: $0.fingerprint.byteCount, isConfined: false)
        }
    }

    private enum Touch {
        case success(isHTML: Bool)
        case failure(StoreError)
    }

    /// Asks once for the last byte of a source.
    private func touch(_ witness: Witness) async -> Touch {
        let client: StoreClient = s3.client
        var policy: RetryPolicy = client.options.retry
        policy.attemptCount = 1
        do throws(StoreError) {
            let origin: any RequestOrigin =
                if let location = S3Location(witness.source) {
                    S3Request(s3, location)
                } else {
                    try client.request(for: witness.source, isConfined: witness.isConfined)
                }
            var run = RetryRun(origin, policy)
            let opened = try await client.open(&run, from: max(0, (witness.byteCount ?? 0) - 1))
            // Asking for two reads to the end of the answer, which keeps the connection.
            _ = await StoreClient.beginning(of: opened.response.body, limit: 2)
            return .success(isHTML: opened.response.headers.isHTML)
        } catch {
            return .failure(error)
        }
    }

    private func witnesses(besides source: SourceReference) -> [Witness] {
        witnesses.withLock { $0[source.host ?? ""] ?? [] }.filter { $0.source != source }
    }

    private func remember(_ witness: Witness) {
        guard let host = witness.source.host else { return }
        witnesses.withLock { witnesses in
            if witnesses.count >= Self.hostCount, witnesses[host] == nil { witnesses = [:] }
            let others: [Witness] = witnesses[host, default: []].filter { $0.source != witness.source }
            witnesses[host] = others.suffix(Self.witnessCount - 1) + [witness]
        }
    }
}
