// How often `wait` surveys the cluster.
//
// A survey asks every node. Far from the end of a batch, surveys are therefore spaced so that the whole cluster answers about
// ten requests a second, whatever its size. They become frequent again as the estimated end approaches.

/// Computes the pause between two surveys of `wait` from the cluster's size and the estimated time remaining.
enum WaitInterval {
    static let shortest: Duration = .milliseconds(50)
    static let longestInSmallCluster: Duration = .milliseconds(500)

    private static let shortestInCluster: Duration = .milliseconds(200)
    private static let shortestPerNode: Duration = .milliseconds(10)
    private static let longestPerNode: Duration = .milliseconds(100)

    /// - Parameters:
    ///   - waited: how long this `wait` has run.
    ///   - remaining: the estimated time to the end; nil while the cluster is paused or has finished nothing yet.
    static func pause(nodeCount: Int, waited: Duration, remaining: Duration?) -> Duration {
        let floor = nodeCount > 1 ? max(shortestInCluster, shortestPerNode * nodeCount) : shortest
        let ceiling = max(longestInSmallCluster, longestPerNode * nodeCount)
        // At most half a percent late, even if the estimate is always zero.
        let unhurried = waited / 200
        // An early estimate can be far too high, so the time waited bounds the delay as well.
        let estimate = remaining ?? (ceiling > longestInSmallCluster ? waited : .zero)
        let far = min(estimate / 8, max(longestInSmallCluster, waited / 4))
        return max(floor, min(max(unhurried, far), ceiling))
    }
}
