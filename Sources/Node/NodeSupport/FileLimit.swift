// How many files and connections the process may have open. At the limit nothing works any more, and much traps: so a node
// takes all that it is allowed, and does not start where that is too little.

import Glibc

package enum FileLimit {
    /// What a node of no slots needs: its ledger, sockets, connections to others and to commands, images ahead of their jobs.
    private static let base = 256
    /// Pipes of a worker and of its sandbox, the image that it reads, one that is fetched for it.
    private static let perSlot = 8

    package static func needed(slots: Int) -> Int { base + perSlot * slots }

    /// Raises the soft limit to the hard one. Returns how many files the process may have open now.
    @discardableResult
    package static func raise() -> Int {
        var limit = rlimit()
        guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return 0 }
        if limit.rlim_cur < limit.rlim_max {
            var wanted = limit
            wanted.rlim_cur = limit.rlim_max
            if setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &wanted) == 0 { limit = wanted }
        }
        return Int(clamping: limit.rlim_cur)
    }

    /// What is wrong with the limit for so many slots; nil when nothing is.
    package static func complaint(slots: Int) -> (message: String, hint: String)? {
        let allowed = raise()
        let needed = needed(slots: slots)
        guard allowed < needed else { return nil }
        return (
            "the open file limit is \(allowed), but \(slots) workers need \(needed)",
            "raise the hard limit: `ulimit -Hn \(needed)`, LimitNOFILE= of the systemd unit, or --ulimit nofile= of the container"
        )
    }
}
