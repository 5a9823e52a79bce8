// Checks who is passed over during and after a degradation. It reads only the placement of each node, so it does not depend
// on how the cluster reaches its verdict: a node is passed over if another one leads a shard that it led before.

internal import ClusterModel
internal import Coordination

struct PrimaryChecker {
    /// How often `check` is to be called.
    static let interval: Duration = .milliseconds(500)
    private static let detectionBound: Duration = .seconds(30)

    /// One node as another one sees it.
    private struct View {
        let observer: ClusterNode
        let subject: ClusterNode
        /// The shards that the subject led before the fault.
        let shards: [ShardIndex]
        var isPassedOver: Bool = false
        var passCount: Int = 0
    }

    private let world: ClusterWorld
    private let degradation: Degradation
    private let start: Instant
    private var views: [View] = []
    private var isRecovered: Bool = false
    /// From the start of the fault until every healthy node passed over the degraded one.
    private(set) var detection: Duration?

    /// Call at the moment of the fault.
    init(_ degradation: Degradation, in world: ClusterWorld) {
        self.world = world
        self.degradation = degradation
        start = world.now
        let shards = (0..<world.settings.layout.count).map { ShardIndex($0) }
        for observer in world.nodes {
            for subject in world.nodes {
                let led = shards.filter { observer.core?.placement.primary(of: $0) == subject.id }
                if !led.isEmpty { views.append(View(observer: observer, subject: subject, shards: led)) }
            }
        }
    }

    /// Who passes over whom now; nil if nobody does.
    var passedOver: String? { views.first(where: \.isPassedOver).map(Self.text) }

    mutating func noteRecovery() { isRecovered = true }

    mutating func check() {
        for index in views.indices {
            let view = views[index]
            guard let placement = view.observer.core?.placement else { continue }
            let isPassedOver = view.shards.contains { placement.primary(of: $0) != view.subject.id }
            guard isPassedOver != view.isPassedOver else { continue }
            views[index].isPassedOver = isPassedOver
            // A degraded node may believe anything of the others.
            guard isPassedOver, !isSuspect(view.observer) else { continue }
            views[index].passCount += 1
            if !isSuspect(view.subject) {
                world.violate(.eviction, "\(Self.text(view)), which is healthy")
            } else if view.passCount > 0 {
                world.violate(.recovery, "\(Self.text(view)) again, after it had taken it back")
            }
        }
        guard !isRecovered else { return }
        let ofSuspects = views.filter { !isSuspect($0.observer) && isSuspect($0.subject) }
        let passed = ofSuspects.filter(\.isPassedOver)
        if let both = passed.first(where: { one in
            passed.contains { $0.observer === one.observer && $0.subject !== one.subject }
        }) {
            world.violate(.eviction, "\(both.observer.name) passes over both ends of one bad link")
        }
        guard degradation.needsPassingOver, detection == nil, !ofSuspects.isEmpty else { return }
        // A path that drops only large packets holds nothing up until one is sent.
        guard let start = world.world.cuts.largePackets.isEmpty ? start : world.firstOversizeLoss else { return }
        if let late = ofSuspects.first(where: { !$0.isPassedOver }) {
            guard world.now - start >= Self.detectionBound else { return }
            world.violate(.detection, "\(late.subject.name) is still primary for \(late.observer.name)")
        }
        detection = world.now - start
    }

    private func isSuspect(_ node: ClusterNode) -> Bool { degradation.suspects.contains { $0 === node } }

    private static func text(_ view: View) -> String { "\(view.observer.name) passes over \(view.subject.name)" }
}
