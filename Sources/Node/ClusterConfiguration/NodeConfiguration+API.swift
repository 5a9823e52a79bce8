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

extension ConfigurationKey {
    static let api: [ConfigurationKey] = [
        ConfigurationKey(
            "api", "sources", .texts(\.api.sources, .path(mayBeEmpty: false), atMost: NodeConfiguration.API.entryLimit)),
        ConfigurationKey(
            "api", "sinks", .texts(\.api.sinks, .path(mayBeEmpty: false), atMost: NodeConfiguration.API.entryLimit)),
        ConfigurationKey(
            "api", "webhooks",
            .texts(\.api.webhooks, .path(mayBeEmpty: false), atMost: NodeConfiguration.API.entryLimit)),
    ]
}
