// What callers of the HTTP API may name.

extension NodeConfiguration {
    /// The table `[api]`. Uploads need no entry.
    package struct API: Hashable, Sendable {
        /// Folders, `s3://` prefixes and web servers to read from.
        package var sources: [String] = []
        /// Folders and `s3://` prefixes to write results to.
        package var sinks: [String] = []
        /// Web servers to notify.
        package var webhooks: [String] = []

        static let entryLimit: Int = 256
    }
}
