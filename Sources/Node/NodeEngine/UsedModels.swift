// The model files with which this node has recognised pages, so that `status` can tell when nodes differ.

import ClusterModel
import Synchronization
import WorkerPool

/// The digests of the models in use.
package final class UsedModels: Sendable {
    package let names: ModelNames
    private let used: Mutex<[String: String]> = Mutex([:])

    init(_ workers: WorkerPoolConfiguration) { names = ModelNames(workers) }

    /// By name: "deu", or "best/deu".
    var digests: [String: String] { used.withLock { $0 } }

    /// A page was recognised with a model. Blocks while a file that is new or has changed is read.
    package func note(_ language: String, _ set: Profile.ModelSet) {
        guard let digest = names.digest(of: language, set) else { return }
        used.withLock { $0[set == .fast ? language : "\(set.rawValue)/\(language)"] = digest }
    }
}
