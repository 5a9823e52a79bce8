// Answers `search` for a user who has never started a node, from what `run` has left.

import ClusterModel
import Glibc
import Results
import SystemSupport

extension OperationContext {
    /// Empty if the context has a node. One that is down must not be mistaken for one without results.
    var earlierRuns: [(folder: [UInt8], directory: String)] {
        guard server == nil, let directory = try? dataDirectory.get(), FileStatus(directory + "/lock".utf8) == nil,
            errno == ENOENT
        else { return [] }
        return RunDirectory.earlier(environment)
    }

    /// Whether `search` can take the output folders of runs in place of a node.
    package var hasOnlyRuns: Bool { !earlierRuns.isEmpty }
}
