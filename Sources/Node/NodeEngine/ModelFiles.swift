// Which model files this node has. The step loop asks before every step, so the folders are listed only when they change.

import ClusterModel
import Coordination
import Glibc
import OCR
import Synchronization
import SystemSupport
import WorkerPool

/// The files of both sets of models, and of the line model.
final class ModelFiles: Sendable {
    /// The files of one set.
    struct Listing: Sendable {
        /// Names as `NodeAbilities.models` has them.
        var readable: Set<String> = []
        /// Models whose files exist but cannot be opened.
        var unreadable: Set<String> = []
        /// The folders that were listed, as they were then.
        fileprivate var folders: [String: ModelFileInfo?] = [:]
    }

    private struct State {
        var listings: [Profile.ModelSet: Listing] = [:]
        var lineModels: [String] = []
        var checked: ContinuousClock.Instant?
        var listed: ContinuousClock.Instant?
    }

    /// Between two checks of the folders' times.
    private static let checkInterval: Duration = .milliseconds(500)
    /// Between two listings in any case: a change of permissions leaves a folder's time alone.
    private static let listInterval: Duration = .seconds(60)
    private static let folderLimit: Int = 64
    private static let suffix: String = ".traineddata"

    private let workers: WorkerPoolConfiguration
    private let state = Mutex(State())

    init(_ workers: WorkerPoolConfiguration) { self.workers = workers }

    var listings: [Profile.ModelSet: Listing] { current.listings }
    var lineModels: [String] { current.lineModels }

    private var current: State {
        state.withLock { state in
            let now = ContinuousClock.now
            if let checked = state.checked, now - checked < Self.checkInterval { return state }
            state.checked = now
            state.lineModels = workers.lineModel()?.names ?? []
            let isCurrent: Bool =
                state.listed.map { now - $0 < Self.listInterval } == true
                && (state.listings[.best] != nil || workers.bestTessdata() == nil)
                && state.listings.values.allSatisfy { listing in
                    listing.unreadable.isEmpty
                        && listing.folders.allSatisfy { ModelDirectory.facts(ofPath: $0.key) == $0.value }
                }
            guard !isCurrent else { return state }
            (state.listings, state.listed) = ([.fast: Self.list(workers.tessdata)], now)
            state.listings[.best] = workers.bestTessdata().map(Self.list)
            return state
        }
    }

    /// Makes the next question list the folders again.
    func forget() { state.withLock { $0 = State() } }

    private static func list(_ directory: String) -> Listing {
        var listing = Listing()
        var prefixes: [String] = [""]
        while !prefixes.isEmpty, listing.folders.count < folderLimit {
            let prefix: String = prefixes.removeFirst()
            let folder: String = "\(directory)/\(prefix)"
            listing.folders[folder] = .some(ModelDirectory.facts(ofPath: folder))
            for file in ((try? Files.names(in: folder)) ?? []).sorted() {
                guard file.hasSuffix(suffix) else {
                    if FileStatus(folder + file)?.isFolder == true { prefixes.append(prefix + file + "/") }
                    continue
                }
                let name: String = prefix + file.dropLast(suffix.count)
                // Jobs load such a model only from the `ModelStore`.
                guard AdaptedModel(name) == nil else { continue }
                if access(folder + file, R_OK) == 0 {
                    listing.readable.insert(name)
                } else if FileStatus(folder + file) != nil {
                    listing.unreadable.insert(name)
                }
            }
        }
        if listing.readable.contains(where: { $0 != JobRequirement.orientationModel }) {
            listing.readable.insert(LanguageSpecification.automatic)
        }
        return listing
    }
}
