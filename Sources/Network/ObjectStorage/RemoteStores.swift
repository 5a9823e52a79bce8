// One interface to all remote locations that every node can read by itself.

package import ClusterModel

package struct RemoteStores: Sendable {
    package let client: StoreClient
    package let s3: S3Client
    package let access: SourceAccess
    private let credentials: any CredentialProvider

    /// - Parameter ownRegion: as in `S3Client`.
    package init(
        _ client: StoreClient, addressing: S3Addressing, credentials: any CredentialProvider,
        ownRegion: OwnRegion? = nil, google: GoogleStorage = GoogleStorage()
    ) {
        self.client = client
        self.credentials = credentials
        s3 = S3Client(client, addressing: addressing, credentials: credentials, ownRegion: ownRegion, google: google)
        access = SourceAccess(s3)
    }

    /// The object that a source names, to be opened and read.
    ///
    /// - Parameters:
    ///   - expected: binds only objects, because a web server may stamp each download.
    ///   - isConfined: as in `StoreClient.file`.
    package func transfer(
        _ source: SourceReference, expected: SourceFingerprint?, isConfined: Bool = false
    ) throws(StoreError) -> ObjectTransfer {
        switch source.remoteScheme {
        case .s3, .gs:
            guard let location = S3Location(source), !location.key.isEmpty else {
                throw StoreError(.unusable, "\(source.withoutSecrets.text) has no object key (s3://bucket/key)")
            }
            return s3.object(location, expected: expected)
        case .http, .https: return try client.file(source, expected: nil, isConfined: isConfined)
        case nil: throw StoreError(.unusable, "\(source.text) is not an object store or web server URL")
        }
    }

    /// The queue of a URL. Throws when it is none.
    package func queue(_ url: String) throws(StoreError) -> QueueClient {
        try QueueClient(client, url: url, region: s3.addressing.region, credentials: credentials)
    }
}
