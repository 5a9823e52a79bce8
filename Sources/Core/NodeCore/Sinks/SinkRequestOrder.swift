// Asserts the invariants of `SinkLifecycle` on the requests of every procedure, in real nodes too. They depend only on the
// procedure, never on what a sink contains.

internal import ClusterModel

/// What one run of a procedure has established so far.
struct SinkRequestOrder {
    private let mayChange: Bool
    private var hasBatch: Bool = false
    private var hasHeader: Bool = false
    /// Whether a survey that allows closing was made after the token was read or written.
    private var hasSurvey: Bool = false
    private var hasListing: Bool = false
    private var hasIndex: Bool = false
    private var isIndexAfterListing: Bool = false
    /// Whether the latest request has read the header.
    private var isHeaderFresh: Bool = false

    init(mayChange: Bool) { self.mayChange = mayChange }

    /// Traps if the request must not be made now.
    func require(_ request: SinkRequest) {
        switch request {
        case .readBatch, .remember, .makeToken, .readHeader, .list, .index, .survey, .improvements, .haveSources,
            .delegate, .warn, .lackedModels, .listPDFs, .listModels, .auditSegments(_, _, false, _):
            break
        case .storeModels, .auditSegments(_, _, true, _): precondition(mayChange, "a sink is changed by a dry run")
        case .agrees, .stillLost, .remains, .compare(_, false, _), .fork, .auditPDFs(false, _):
            precondition(hasIndex, "a sink is compared without an index")
        case .restoreAbsent, .restoreDisplaced, .redeliver, .compare(_, true, _), .admit, .auditPDFs(true, _),
            .remakePDFs:
            precondition(mayChange && hasIndex, "jobs are admitted without an index, or by a dry run")
        case .begin, .inherit: precondition(mayChange && hasHeader, "a sink is changed unread, or by a dry run")
        case .write(let file, _):
            precondition(mayChange && hasHeader, "a sink is changed unread, or by a dry run")
            // Before a batch exists, its files can only be placeholders that replace those of a removed one.
            guard hasBatch else {
                return precondition(((file as? SinkInventory)?.jobs ?? 0) == 0, "a sink is closed without its batch")
            }
            precondition(
                !(file is SinkInventory) || hasSurvey && isIndexAfterListing && isHeaderFresh,
                "a sink is closed without proof")
        }
    }

    /// Takes a request that was answered.
    mutating func noteSuccess(of request: SinkRequest) {
        isHeaderFresh = false
        switch request {
        case .readBatch: hasBatch = true
        case .readHeader: (hasHeader, isHeaderFresh) = (true, true)
        case .write: hasSurvey = false
        case .survey: hasSurvey = hasHeader
        case .list: (hasListing, isIndexAfterListing) = (true, false)
        case .index: (hasIndex, isIndexAfterListing) = (true, hasListing)
        case .remember, .makeToken, .begin, .agrees, .stillLost, .restoreAbsent, .compare, .improvements, .haveSources,
            .admit, .remains, .restoreDisplaced, .redeliver, .inherit, .delegate, .warn, .lackedModels, .storeModels,
            .fork, .auditSegments, .auditPDFs, .listPDFs, .listModels, .remakePDFs:
            break
        }
    }
}
