// Settings for the interruption notices of a cloud.

import CloudMetadata

/// Where to listen for notices, and what to keep of the time that they give.
package struct CloudSettings: Sendable {
    /// The cloud metadata service that is polled for interruption notices.
    package var metadata: MetadataEndpoint
    /// The interval between polls.
    package var poll = Duration.seconds(5)
    /// A drain ends so long before the machine does.
    package var margin = Duration.seconds(10)

    package init(metadata: MetadataEndpoint, poll: Duration = .seconds(5), margin: Duration = .seconds(10)) {
        self.metadata = metadata
        self.poll = poll
        self.margin = margin
    }

    /// The deadline of a drain when the machine has so long: the margin is kept, but at most half of the time.
    package func deadline(within left: Duration) -> Duration {
        let left = max(.zero, left)
        return max(left - margin, left / 2)
    }
}
