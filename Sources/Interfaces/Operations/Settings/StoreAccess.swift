// How this process reaches object stores and web servers: the configuration, the environment, the credentials.

import CloudMetadata
import ClusterConfiguration
import ClusterModel
import Glibc
import NodeServices
import NodeSupport
import OCRClient
import ObjectStorage
import Submission
import SystemPackage
import SystemSupport

package enum StoreAccess {
    /// The number of attempts per request when `retriesLonger` is set. They span several minutes.
    private static let longRetryAttemptCount = 40

    /// The stores of a configuration. Opens no connection.
    ///
    /// - Parameter retriesLonger: whether to retry for several minutes, for uploads that would have to restart.
    package static func stores(
        _ configuration: NodeConfiguration, environment: [String: String],
        retriesLonger: Bool = false
    ) throws -> RemoteStores {
        var options = try publicOptions(configuration, environment: environment)
        options.credentials = try hostCredentials(at: configuration.http.credentialsFile)
        options.callerRedirects = try CallerRules(configuration.api).sources
        if retriesLonger { options.retry.attemptCount = max(options.retry.attemptCount, longRetryAttemptCount) }
        let client = StoreClient(options)
        // Credentials as AWS's programs find them; the instance's role only where the machine is known to be one of EC2.
        let cloud = try NodeSettings.cloud(configuration.cloud, environment: environment, machine: MachineIdentity())
        let context = CredentialContext(environment: environment, instance: cloud?.metadata)
        let addressing = try addressing(configuration, context)
        // Where Amazon's store is asked for buckets and nobody has said where: the region of this instance.
        let usesOwnRegion: Bool = addressing.endpoint == nil && configuration.s3.region.isEmpty
        return RemoteStores(
            client, addressing: addressing,
            credentials: configuration.s3.isAnonymous ? StaticCredentials(nil) : CredentialChain(context),
            ownRegion: usesOwnRegion ? try OwnRegion(context) : nil, google: google(configuration, environment))
    }

    private static func google(_ configuration: NodeConfiguration, _ environment: [String: String]) -> GoogleStorage {
        var key: Credentials?
        if let id = environment["GS_ACCESS_KEY_ID"], let secret = environment["GS_SECRET_ACCESS_KEY"], !id.isEmpty {
            key = Credentials(accessKeyID: id, secretAccessKey: secret)
        }
        return GoogleStorage(endpoint: StoreURL(configuration.s3.googleEndpoint), key: key)
    }

    private static func hostCredentials(at path: String) throws -> HostCredentials {
        guard !path.isEmpty else { return HostCredentials() }
        guard let bytes = try? Files.read(path, upTo: HostCredentials.byteLimit + 1),
            bytes.count <= HostCredentials.byteLimit
        else {
            throw OperationError(
                "[http] credentials_file '\(path)' cannot be read",
                hint: "check that it exists, that this user may read it, and that it has at most 1 MiB",
                kind: .configuration)
        }
        return try HostCredentials(bytes, name: path)
    }

    /// The certificates that AWS's programs and OpenSSL are told to trust.
    private static func authorities(_ environment: [String: String]) throws -> String? {
        for name in ["AWS_CA_BUNDLE", "SSL_CERT_FILE"] {
            guard let path = environment[name], !path.isEmpty else { continue }
            guard access(path, R_OK) == 0 else {
                throw OperationError(
                    "\(name) '\(path)' cannot be read: \(Errno.latest)", hint: "specify a PEM file of CA certificates",
                    kind: .configuration)
            }
            return path
        }
        return nil
    }

    /// What reaches public servers: proxies and CA certificates, but no credentials.
    static func publicOptions(_ configuration: NodeConfiguration, environment: [String: String]) throws
        -> StoreClientOptions
    {
        var options = StoreClientOptions()
        options.authorities = try authorities(environment)
        options.proxies = ProxySettings(environment: environment)
        options.perHostCount = configuration.http.perHostCount
        options.storeConnectionCount = configuration.s3.connectionCount
        options.connectTimeout = configuration.http.connectTimeout
        options.stallTimeout = configuration.http.stallTimeout
        options.maximumRedirects = configuration.http.maxRedirects
        options.retry.attemptCount = configuration.http.attempts
        options.userAgent = "ocr-cluster/\(NodeFacts.version)"
        return options
    }

    /// Throws `OperationError` for an endpoint of the environment that is none.
    static func addressing(_ configuration: NodeConfiguration, _ context: CredentialContext) throws -> S3Addressing {
        let variables = ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"].map { (context.environment[$0] ?? "", $0) }
        let endpoints: [(text: String, location: String)] = [(configuration.s3.endpoint, "[s3] endpoint")] + variables
        var addressing = S3Addressing()
        if let (text, location) = endpoints.first(where: { !$0.text.isEmpty }) {
            guard let url = StoreURL(text) else {
                throw OperationError(
                    "\(location) '\(text)' is not a valid object store endpoint",
                    hint: "expected http(s)://HOST[:PORT]",
                    kind: .configuration)
            }
            addressing.endpoint = url
        }
        if !configuration.s3.region.isEmpty {
            addressing.region = configuration.s3.region
        } else {
            do throws(CredentialError) {
                if let found = try RegionSearch.configured(context) { addressing.region = found.name }
            } catch {
                // A home folder that this user may not read is no fault of a node that needs no store; who uses one hears of it
                // with the credentials.
                let names = [
                    "AWS_REGION", "AWS_DEFAULT_REGION", "AWS_PROFILE", "AWS_DEFAULT_PROFILE", "AWS_CONFIG_FILE",
                    "AWS_SHARED_CREDENTIALS_FILE",
                ]
                if names.contains(where: { context.environment[$0]?.isEmpty == false }) {
                    throw OperationError(
                        error.text, hint: "fix it, or set region in [s3]", kind: .configuration)
                }
            }
        }
        addressing.usesPathStyle = configuration.s3.usesPathStyle
        addressing.isRequesterPays = configuration.s3.isRequesterPays
        return addressing
    }
}

extension OperationContext {
    /// The stores of the configuration, with at most this many attempts for a request.
    func stores(attemptLimit: Int = .max) throws -> RemoteStores {
        var configuration: NodeConfiguration = try configuration()
        configuration.http.attempts = min(configuration.http.attempts, attemptLimit)
        return try StoreAccess.stores(configuration, environment: environment)
    }
}

// MARK: Listing

/// Lists with the configuration that the command's options name, which is read when something remote is asked for.
struct ConfiguredListing: RemoteListing {
    let context: OperationContext
    var attemptLimit: Int = .max

    private func listing() throws(SubmissionError) -> StoreListing {
        do {
            return StoreListing(stores: try context.stores(attemptLimit: attemptLimit))
        } catch {
            let failure = OperationError(from: error)
            throw SubmissionError(failure.message, hint: failure.hint)
        }
    }

    func list(_ prefixes: [SourceReference], _ body: (RemoteObject, Int) -> Bool) throws(SubmissionError) {
        try listing().list(prefixes, body)
    }

    func bytes(of source: SourceReference) throws(SubmissionError) -> ByteSource {
        try listing().bytes(of: source)
    }

    func beginnings(of sources: [SourceReference]) throws(SubmissionError) -> [[UInt8]?] {
        try listing().beginnings(of: sources)
    }
}
