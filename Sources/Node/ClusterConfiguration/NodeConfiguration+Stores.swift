// Sources that every node reads by itself: object stores and web servers.

extension NodeConfiguration {
    /// How S3, or what speaks its API, is reached.
    package struct ObjectStore: Hashable, Sendable {
        /// "https://host[:port]"; empty takes AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL, else Amazon's.
        package var endpoint = ""
        /// Empty takes AWS_REGION or AWS_DEFAULT_REGION, else us-east-1.
        package var region = ""
        package var usesPathStyle = false
        package var isRequesterPays = false
        package var isAnonymous = false
        /// Requests to one endpoint at the same time.
        package var connectionCount = 64
        /// The endpoint for gs://; empty takes Google's.
        package var googleEndpoint = ""
    }

    /// How files are fetched from web servers, and what holds for stores as well; how this node's own page is served.
    package struct Web: Hashable, Sendable {
        /// Requests to one server at the same time.
        package var perHostCount = 8
        package var connectTimeout = Duration.seconds(10)
        package var stallTimeout = Duration.seconds(30)
        package var maxRedirects = 5
        /// Requests for one object without a byte between them.
        package var attempts = 5
        /// Passwords and headers for web servers; empty for none.
        package var credentialsFile = ""
        /// "ADDR:PORT" of the node's web page; empty serves none.
        package var listen = ""
        /// Names that lead to the page besides those of the machine.
        package var names: [String] = []
        /// The file with the page's tokens; empty takes `http.tokens` of the data directory where they are needed.
        package var tokenFile = ""
        /// PEM files; both or none.
        package var certificateFile = ""
        package var certificateKeyFile = ""
        package static let nameCount = 32
    }
}
