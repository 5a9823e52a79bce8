// How long a server wants to be left alone (RFC 9110 §10.2.3): so many seconds, or until a date.

internal import ClusterModel
internal import Glibc
package import NIOHTTP1

package enum RetryAfter {
    /// A server that asks for more gets this.
    private static let longestSeconds: Int64 = 3_600

    /// Nil where nothing is asked, or nothing that makes sense.
    ///
    /// - Parameter now: seconds since 1970; only for servers that do not say what time they have.
    package static func wait(_ headers: HTTPHeaders, now: Int64 = Int64(time(nil))) -> Duration? {
        guard let text = headers.first(name: "Retry-After") else { return nil }
        if let seconds = Int64(text) { return .seconds(min(longestSeconds, max(0, seconds))) }
        guard let end = ServerTime.http(text) else { return nil }
        let start = headers.first(name: "Date").flatMap { ServerTime.http($0) }.map { $0 / 1_000_000_000 } ?? now
        return .seconds(min(longestSeconds, max(0, end / 1_000_000_000 - start)))
    }
}
