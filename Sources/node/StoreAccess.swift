// How this process reaches object stores and web servers: the configuration, the environment, the credentials.

internal import CloudMetadata
internal import ClusterConfiguration
internal import ClusterModel
import Foundation
internal import NodeRuntime
internal import ObjectStorage
internal import Submission

enum StoreAccess {
    /// Tries of an upload that a person waits for: some minutes in all.
    private static let patientAttemptCount = 40

    /// The stores of a configuration. Opens no connection.
    ///
    /// - Parameter isPatient: for uploads that would begin anew: a store may be away for some minutes.
    static func stores(
        _ configuration: NodeConfiguration, environment: [String: String] = ProcessInfo.processInfo.environment,
        isPatient: Bool = false
    ) throws -> RemoteStores {
        var options = clientOptions(configuration)
        options.authorities = try authorities(environment)
        options.proxies = ProxySettings(environment: environment)
        if isPatient { options.retry.attemptCount = max(options.retry.attemptCount, patientAttemptCount) }
        let client = StoreClient(options)
        let context = try context(configuration, environment: environment)
        let addressing = try addressing(configuration, context)
        return RemoteStores(
            client, addressing: addressing, credentials: credentials(configuration, context),
            ownRegion: try ownRegion(configuration, addressing, context))
    }

    /// Where Amazon's store is asked for buckets and nobody has said where: the region of this instance.
    private static func ownRegion(
        _ configuration: NodeConfiguration, _ addressing: S3Addressing, _ context: CredentialContext
    ) throws -> OwnRegion? {
        guard addressing.endpoint == nil, configuration.s3.region.isEmpty else { return nil }
        return try OwnRegion(context)
    }

    /// The certificates that AWS's programs and OpenSSL are told to trust.
    private static func authorities(_ environment: [String: String]) throws -> String? {
        for name in ["AWS_CA_BUNDLE", "SSL_CERT_FILE"] {
            guard let path = environment[name], !path.isEmpty else { continue }
            guard access(path, R_OK) == 0 else {
                throw CommandFailure(
                    "\(name) '\(path)' cannot be read: \(String(cString: strerror(errno)))",
                    hint: "specify a PEM file of CA certificates", exitCode: ConfigurationError.exitCode)
            }
            return path
        }
        return nil
    }

    static func clientOptions(_ configuration: NodeConfiguration) -> StoreClientOptions {
        var options = StoreClientOptions()
        options.perHostCount = configuration.http.perHostCount
        options.storeConnectionCount = configuration.s3.connectionCount
        options.connectTimeout = configuration.http.connectTimeout
        options.stallTimeout = configuration.http.stallTimeout
        options.maximumRedirects = configuration.http.maxRedirects
        options.retry.attemptCount = configuration.http.attempts
        options.userAgent = "ocr-cluster/\(NodeFacts.version)"
        return options
    }

    /// Throws `CommandFailure` for an endpoint of the environment that is none.
    static func addressing(
        _ configuration: NodeConfiguration, _ context: CredentialContext
    ) throws -> S3Addressing {
        func first(_ configured: String, _ names: String...) -> (text: String, place: String)? {
            if !configured.isEmpty { return (configured, "[s3] endpoint") }
            for name in names {
                if let text = context.environment[name], !text.isEmpty { return (text, name) }
            }
            return nil
        }
        var addressing = S3Addressing()
        if let (text, place) = first(configuration.s3.endpoint, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL") {
            guard let url = StoreURL(text) else {
                throw CommandFailure(
                    "\(place) '\(text)' is not a valid object store endpoint", hint: "expected http(s)://HOST[:PORT]",
                    exitCode: ConfigurationError.exitCode)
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
                    throw CommandFailure(
                        error.text, hint: "fix it, or set region in [s3]", exitCode: ConfigurationError.exitCode)
                }
            }
        }
        addressing.usesPathStyle = configuration.s3.usesPathStyle
        addressing.isRequesterPays = configuration.s3.isRequesterPays
        return addressing
    }

    /// As AWS's programs find them; the instance's role only where the machine is known to be one of EC2.
    private static func credentials(
        _ configuration: NodeConfiguration, _ context: CredentialContext
    ) -> any CredentialProvider {
        configuration.s3.isAnonymous ? StaticCredentials(nil) : CredentialChain(context)
    }

    /// Where credentials and the region are looked for.
    private static func context(
        _ configuration: NodeConfiguration, environment: [String: String]
    ) throws -> CredentialContext {
        let cloud = try RunOptions.cloud(configuration.cloud, environment: environment, machine: MachineIdentity())
        return CredentialContext(environment: environment, instance: cloud?.place)
    }
}

// MARK: Listing

/// Lists with the configuration that the command's options name, which is read when something remote is asked for.
struct ConfiguredListing: RemoteListing {
    private let path: String?

    init(_ client: ClientOptions) {
        path = NodeConfiguration.locate(flag: client.config, environment: ProcessInfo.processInfo.environment)
    }

    private func listing() throws(SubmissionError) -> StoreListing {
        do {
            return StoreListing(stores: try StoreAccess.stores(try NodeConfiguration.load(path: path)))
        } catch let error as ConfigurationError {
            throw SubmissionError(error.message, hint: error.hint)
        } catch let error as CommandFailure {
            throw SubmissionError(error.message, hint: error.hint)
        } catch {
            throw SubmissionError("\(error)")
        }
    }

    func list(
        _ prefixes: [SourceReference], _ body: (RemoteObject, Int) -> Bool
    ) throws(SubmissionError) {
        try listing().list(prefixes, body)
    }

    func bytes(of source: SourceReference) throws(SubmissionError) -> ByteSource {
        try listing().bytes(of: source)
    }
}
