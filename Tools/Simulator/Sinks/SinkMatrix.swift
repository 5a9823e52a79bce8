// Tries every fault of every request of a `SinkScript`, one at a time (docs/internals/simulation.md#the-fault-matrix).
//
// A run is deterministic, so a case is the recorded run until the moment of its fault.

internal import ClusterModel
package import Coordination

/// The cases of one script.
package struct SinkMatrix: Sendable {
    /// A request as it reaches the store, or a proved verdict.
    struct Moment: Sendable {
        enum Kind: Hashable, Sendable {
            case read(String)
            case list
            case write(String)
            case proof

            var isWrite: Bool { if case .write = self { true } else { false } }
        }

        let kind: Kind
        /// Of the objects that exist just before.
        let versionCounts: [String: Int]
        let segments: [String]
        /// The digests of the results that are in PDFs.
        let pdfs: [Bits128]
    }

    /// The one fault of a case.
    package struct Fault: Sendable, CustomStringConvertible {
        enum Kind: Sendable {
            case request(RequestFault)
            case object(String, ObjectDamage)
            case lostPDF(Bits128)
        }

        let moment: Int
        let kind: Kind
        package let description: String
    }

    private var plan: ClusterPlan
    /// What the run without a fault has violated.
    package let violations: [ClusterViolation]
    package let faults: [Fault]

    /// Records the script.
    package init(_ script: SinkScript, sabotage: Set<Sabotage> = []) {
        plan = ClusterPlan(seed: 1)
        (plan.sinkScript, plan.kinds, plan.sabotage) = (script, [], sabotage)
        plan.nodes = script == .submit ? 2...2 : 1...1
        plan.recordsMoments = true
        let recorded: ClusterPlan.Outcome = plan.run()
        plan.recordsMoments = false
        (violations, faults) = (recorded.violations, Self.faults(of: recorded.moments, readsBack: script == .drain))
    }

    /// Runs one case. It is a violation if its fault is not reached.
    package func run(_ fault: Fault, trace: ((ClusterWorld, ClusterNode, String) -> Void)? = nil) -> [ClusterViolation]
    {
        var plan: ClusterPlan = plan
        plan.plannedFault = fault
        return plan.run(trace: trace).violations
    }

    /// Each object is damaged right after each write of it, just before each closing, and after each proof. The label
    /// decides which objects are read, so it is also deleted before each read of it.
    ///
    /// - Parameter readsBack: whether the script ends with a check that can find damage which no listing shows.
    private static func faults(of moments: [Moment], readsBack: Bool) -> [Fault] {
        var faults: [Fault] = []
        for (number, moment) in moments.enumerated() {
            func add(_ kind: Fault.Kind, _ text: String) {
                faults.append(Fault(moment: number, kind: kind, description: "\(text) at \(number), \(moment.kind)"))
            }
            // A read that is applied changes nothing, so a core sees all its failures alike.
            let kinds: [RequestFault] =
                moment.kind.isWrite ? RequestFault.allCases : moment.kind == .proof ? [] : [.refused]
            for kind in kinds { add(.request(kind), kind.rawValue) }
            if moment.kind == .read(SinkLabel.name), moment.versionCounts[SinkLabel.name] != nil {
                add(.object(SinkLabel.name, .delete), "delete \(SinkLabel.name)")
            }
            let isClosing: Bool = moment.kind == .proof || moment.kind == .write(SinkInventory.name)
            for (name, versionCount) in moment.versionCounts.sorted(by: { $0.key < $1.key })
            where isClosing || number > 0 && moments[number - 1].kind == .write(name) {
                for damage in ObjectDamage.ofAnyObject where damage != .rollBack || versionCount > 1 {
                    add(.object(name, damage), "\(damage.rawValue) \(name)")
                }
            }
            guard isClosing else { continue }
            for name in moment.segments.suffix(1) {
                for damage: ObjectDamage in [.overwrite, .archive] + (readsBack ? [.rot] : []) {
                    add(.object(name, damage), "\(damage.rawValue) \(name)")
                }
            }
            for digest in moment.pdfs { add(.lostPDF(digest), "lose the PDF of \(digest.hex)") }
        }
        return faults
    }
}
