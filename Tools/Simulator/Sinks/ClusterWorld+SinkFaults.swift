// Requests to the store of a simulated cluster, and what is done to that store.

internal import ClusterModel
internal import Coordination

extension ClusterWorld {
    /// The share of requests that fail in a random run, until it is healed.
    static let storeFaultShare: Double = 0.04

    /// What clients ask for.
    func draft(_ name: String, language: String, improves: BatchID? = nil) -> BatchDraft {
        var profile: Profile = .standard
        if settings.deliversPDFs { profile.outputs = [.text, .pdfLayer] }
        return BatchDraft(
            name: name, profile: profile, language: language, createdSeconds: 0,
            sink: settings.writesToSinks && improves == nil ? "/sink" : nil, improves: improves)
    }

    /// Sends one request. It may take effect although it fails, and after its process has ended.
    ///
    /// - Parameter end: gets nil if the request has failed.
    func request<Value>(
        _ request: SinkMatrix.Moment.Kind, at location: String, by node: ClusterNode, isRefused: Bool = false,
        _ apply: @escaping () -> Value, then end: @escaping (Value?) -> Void
    ) {
        let life: Int = node.life
        let isSlow: Bool = settings.sinkScript == nil && chance.happens(request.isWrite ? 0.3 : 0.05)
        after(chance.uniform(.milliseconds(2), isSlow ? .seconds(2) : .milliseconds(40))) { world in
            var fault: RequestFault? = world.pass(request, at: location)
            if world.chance.happens(world.store.faultShare) {
                fault = RequestFault.allCases[world.chance.number(below: RequestFault.allCases.count)]
            }
            if isRefused || !world.store.accepts(from: node, at: world.now)
                || node.life != life && world.chance.happens(0.5) || fault != nil && !request.isWrite
            {
                fault = .refused
            }
            world.trace(node, "store: \(request) in \(location) \(fault?.rawValue ?? "")")
            let write: () -> Void = { [unowned world] in
                world.trace(node, "store: \(request) in \(location) is applied")
                _ = apply()
            }
            switch fault {
            case nil: return end(apply())
            case .refused: break
            case .unanswered: write()
            case .lateAfterProof: world.store.heldWrites[location, default: []].append(write)
            case .late:
                world.store.lateCount += 1
                let longest: Duration = .seconds(world.settings.sinkScript == nil ? 30 : 4)
                world.after(world.chance.uniform(.seconds(1), longest)) { world in
                    world.store.lateCount -= 1
                    write()
                }
            }
            end(nil)
        }
    }

    /// Counts a moment of the matrix, and injects the damage that is planned for it. Returns the planned request fault.
    @discardableResult
    func pass(_ kind: SinkMatrix.Moment.Kind, at location: String) -> RequestFault? {
        defer { store.momentCount += 1 }
        if store.moments != nil {
            let versions: [String: Int] = store[location].objects.mapValues(\.versions.count)
            let segments: [String] = store[location].objects.filter(\.value.isSegment).keys.sorted()
            let pdfs: [Bits128] = store.deliveredPDFs.sorted()
            store.moments?.append(
                SinkMatrix.Moment(
                    kind: kind, versionCounts: versions, segments: segments, pdfs: pdfs))
        }
        guard let planned = store.plannedFault, planned.moment == store.momentCount else { return nil }
        switch planned.kind {
        case .request(let fault):
            store.hasInjectedFault = true
            return fault
        case .object(let name, let kind):
            store.hasInjectedFault = damage(name, at: location, kind)
            return nil
        case .lostPDF(let digest):
            store.hasInjectedFault = store.lostPDFs.insert(digest).inserted
            store[location].noteDamage()
            return nil
        }
    }

    /// Applies the writes that have waited for a proof. Returns whether there were any.
    @discardableResult
    func releaseWrites(at location: String) -> Bool {
        let writes: [() -> Void] = store.heldWrites.removeValue(forKey: location) ?? []
        for write in writes { write() }
        return !writes.isEmpty
    }

    private func damage(_ name: String, at location: String, _ kind: ObjectDamage) -> Bool {
        guard let object = store[location].objects[name], store[location].damage(name, kind) else { return false }
        trace(nodes[0], "store: \(kind) \(name) in \(location)")
        for entry in object.entries { jobs.edit(entry.record.key) { $0.hasLostLine = true } }
        return true
    }

    /// Injects one of `Fault.storeFaults`. Returns what was done; nil when nothing could be.
    func injectStoreFault(_ kind: ClusterPlan.Fault, at node: ClusterNode, for duration: Duration) -> String? {
        switch kind {
        case .storeDown: store.downUntil = now + duration
        case .refusedPDFs: store.refusesPDFsUntil = now + duration * 2
        case .refusedNode:
            store.refusesNodeUntil[node.index] = now + .seconds(3_600)
            return node.name
        case .lostOriginal:
            store.lostOriginals.formUnion(jobs.jobs.filter { _ in chance.happens(0.2) }.map(\.key))
            return "\(store.lostOriginals.count) in all"
        case .lostSegment, .damagedObject:
            guard let location = chance.pick(store.locations.keys.sorted()) else { return nil }
            // Otherwise the few small files would hardly ever be chosen.
            let wantsFile: Bool = kind == .damagedObject && chance.happens(0.5)
            let objects = store[location].objects.filter {
                kind == .lostSegment ? $0.value.isSegment : ($0.value.identity == nil) == wantsFile
            }
            guard let name = chance.pick(objects.keys.sorted()),
                let how = kind == .lostSegment ? .delete : chance.pick(ObjectDamage.ofAnyObject),
                damage(name, at: location, how)
            else { return nil }
            return "\(how) \(location)/\(name)"
        default: return nil
        }
        return "for \(duration.inSeconds.text(1)) s"
    }

    /// Ends the faults of the store, except that one node stays refused where replicas can deliver for it.
    func healStore() {
        (store.downUntil, store.refusesPDFsUntil, store.faultShare) = (.origin, .origin, 0)
        let staying: [ClusterNode] = nodes.filter { !$0.isGone && $0.drain != .leave }
        let kept: Int? = settings.replicas > 1 && staying.count > 1 ? store.refusesNodeUntil.keys.min() : nil
        let keepsOne: Bool = !settings.isFleet && settings.sinkScript == nil
        store.refusesNodeUntil = store.refusesNodeUntil.filter { $0.key == kept && keepsOne }
    }
}
