// The region of requests for which nobody has named one: that of the machine itself, asked for when the first is made.
//
// Asking first in another region costs one request where everything can be reached. In a subnet whose way to S3 is a
// gateway endpoint it costs all: such an endpoint leads to the machine's own region only.

internal import CloudMetadata
import Synchronization

package final class OwnRegion: Sendable {
    private struct State {
        var found: String?
        var nextTry: Int64 = .min
    }

    private let state = Mutex(State())
    private let context: CredentialContext

    /// After the instance's metadata service has not told it, it is not asked again for so long, in seconds.
    package static let retryAfter: Int64 = 60

    /// Nil where there is nobody to ask: on no EC2 instance, or where the context names a region.
    package init?(_ context: CredentialContext) throws(CredentialError) {
        guard context.instance != nil, try RegionSearch.configured(context) == nil else { return nil }
        self.context = context
    }

    /// The region of the instance; nil while its metadata service does not tell.
    func name() async -> String? {
        let (found, mayAsk) = state.withLock { ($0.found, $0.nextTry <= context.now()) }
        guard found == nil, mayAsk else { return found }
        // Without it requests begin elsewhere, as on any other machine.
        let asked = try? await RegionSearch.region(context)?.name
        return state.withLock { state in
            state.found = state.found ?? asked
            state.nextTry = context.now() + Self.retryAfter
            return state.found
        }
    }
}
