// The AWS credential provider chain. The first source that has credentials is kept, and asked again before they expire.
//
//     none ──load──▶ held ──5 min before expiry──▶ refreshing ──▶ held
//                     ▲                              │ failed: the held ones as long as they are valid
//                     └──────────────────────────────┘
//     held ──refused by a service──▶ load
//
// Keys without a known end may have one all the same: temporary keys in a file, which some program renews.

import Synchronization

/// What is held, as a value: when to load, and what to use when loading fails.
package struct CredentialCache: Sendable {
    /// How many seconds before their expiry credentials are reloaded.
    package static let ahead: Int64 = 300
    /// After a failed refresh the held ones are used so long before the next try.
    package static let retryAfter: Int64 = 15
    /// Not used in the last seconds: a request takes its time.
    package static let reserve: Int64 = 10

    private var held: Credentials?
    private var nextTry: Int64 = .min
    /// What a service refused last, and when.
    private var refused: (credentials: Credentials, at: Int64)?
    private var isRefused = false

    package init() {}

    /// The credentials to use; nil when they have to be loaded.
    ///
    /// - Parameter now: seconds since 1970.
    package func current(at now: Int64) -> Credentials? {
        guard let held, !isRefused else { return nil }
        guard let expiry = held.expirySeconds, expiry - now <= Self.ahead else { return held }
        return isValid(held, at: now) && now < nextTry ? held : nil
    }

    package mutating func take(_ credentials: Credentials, at now: Int64) {
        held = credentials
        isRefused = false
        // Some come with less than five minutes left, because their service keeps them to the end as well.
        nextTry = now + Self.retryAfter
    }

    /// Loading failed: what is still valid, if anything.
    package mutating func fallBack(at now: Int64) -> Credentials? {
        isRefused = false
        guard let held, isValid(held, at: now) else { return nil }
        nextTry = now + Self.retryAfter
        return held
    }

    /// Records that a service rejected these credentials. They are reloaded before the next request, unless a recent
    /// reload returned the same ones.
    package mutating func refuse(_ credentials: Credentials, at now: Int64) {
        guard credentials == held else { return }
        if let refused, refused.credentials == credentials, now < refused.at + Self.retryAfter { return }
        refused = (credentials, now)
        isRefused = true
    }

    private func isValid(_ credentials: Credentials, at now: Int64) -> Bool {
        credentials.expirySeconds.map { $0 - now > Self.reserve } ?? true
    }
}

/// Tries the standard sources of credentials in the same order as AWS's own tools.
package final class CredentialChain: CredentialProvider {
    private struct State {
        var cache = CredentialCache()
        /// The source that had credentials.
        var source: Int?
        var flight: Task<Result<Credentials, CredentialError>, Never>?
    }

    private let state = Mutex(State())
    private let sources: [any CredentialSource]
    private let now: @Sendable () -> Int64

    /// Environment, web identity, profile, container, instance role.
    package convenience init(_ context: CredentialContext) {
        self.init(
            sources: [
                EnvironmentCredentials(context: context), WebIdentityCredentials(context: context),
                ProfileCredentials(context),
                ContainerCredentials(context: context), InstanceCredentials(context),
            ], now: context.now)
    }

    package init(sources: [any CredentialSource], now: @escaping @Sendable () -> Int64) {
        self.sources = sources
        self.now = now
    }

    /// Where the credentials came from: "profile default"; nil before the first came.
    package var sourceName: String? { state.withLock { $0.source }.map { sources[$0].name } }

    /// Never nil: without credentials it throws, and says which sources it tried. Those who ask at the same time share
    /// one load.
    package func credentials() async throws(CredentialError) -> Credentials? {
        let (held, flight) = state.withLock {
            state -> (Credentials?, Task<Result<Credentials, CredentialError>, Never>?) in
            if let credentials = state.cache.current(at: now()) { return (credentials, nil) }
            state.flight = state.flight ?? Task { [source = state.source] in await self.load(from: source) }
            return (nil, state.flight)
        }
        return if let held { held } else { try await flight?.value.get() }
    }

    package func refuse(_ credentials: Credentials) {
        state.withLock { $0.cache.refuse(credentials, at: now()) }
    }

    private func load(from known: Int?) async -> Result<Credentials, CredentialError> {
        let outcome = await search(from: known)
        return state.withLock { state in
            state.flight = nil
            switch outcome {
            case .success(let (index, credentials)):
                state.source = index
                state.cache.take(credentials, at: now())
                return .success(credentials)
            case .failure(let error):
                if let held = state.cache.fallBack(at: now()) { return .success(held) }
                return .failure(error)
            }
        }
    }

    /// Asks the source that had some before, else all in their order.
    private func search(from known: Int?) async -> Result<(Int, Credentials), CredentialError> {
        do throws(CredentialError) {
            if let known, let credentials = try await sources[known].load() { return .success((known, credentials)) }
            for (index, source) in sources.enumerated() where index != known {
                if let credentials = try await source.load() { return .success((index, credentials)) }
            }
        } catch {
            return .failure(error)
        }
        let tried = sources.map(\.name).joined(separator: ", ")
        return .failure(
            CredentialError(
                "no credentials were found; tried: \(tried). Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, "
                    + "select a profile with AWS_PROFILE, or attach an IAM role to the machine"))
    }
}
