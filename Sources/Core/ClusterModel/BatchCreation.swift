// The identity of each creation of a batch, so that a removal applies only to what was removed.
//
// Nodes that do not know of each other may create a batch with the same name and options. Those creations are one batch,
// which is live until each of them is removed (an observed-remove set).

/// Where and when the removal of a batch was requested.
package struct BatchRemoval: Hashable, Sendable {
    /// Seconds since 1970; 0 if the release that removed the batch did not record it.
    package let seconds: Int64
    /// The name of the node; empty if it was not recorded. At most `Limits.memberLabelByteCount` bytes.
    package let nodeName: String

    package init(seconds: Int64 = 0, nodeName: String = "") {
        self.seconds = seconds
        self.nodeName = nodeName
    }
}

/// One creation of a batch.
package struct BatchCreation: Hashable, Sendable {
    /// Live creations that a batch remembers, and as many removed ones. A whole fleet may create a batch at once.
    package static let keptCount: Int = 8

    /// Seconds since 1970. Releases before 0.2 keep only this, so it is all that identifies a creation to them.
    package let seconds: Int64
    /// Random; 0 for a creation that is known only through such a release.
    package let nonce: UInt64
    package var removal: BatchRemoval?

    package init(seconds: Int64, nonce: UInt64, removal: BatchRemoval? = nil) {
        self.seconds = seconds
        self.nonce = nonce
        self.removal = removal
    }

    /// All creations of both lists, each removed if either list says so, in a defined order.
    static func merge(_ left: [BatchCreation], _ right: [BatchCreation]) -> [BatchCreation] {
        let all = left + right
        var merged: [BatchCreation] = []
        for creation in all.sorted(by: { ($0.seconds, $0.nonce) < ($1.seconds, $1.nonce) }) {
            let sameSecond = all.filter { $0.seconds == creation.seconds }
            let isEcho = creation.nonce == 0 && sameSecond.contains { $0.nonce != 0 }
            let isRepeated = merged.last?.seconds == creation.seconds && merged.last?.nonce == creation.nonce
            if isEcho || isRepeated { continue }
            let removal = sameSecond.filter { $0.nonce == creation.nonce || $0.nonce == 0 }.compactMap(\.removal)
                .max { ($0.seconds, $0.nodeName) < ($1.seconds, $1.nodeName) }
            merged.append(BatchCreation(seconds: creation.seconds, nonce: creation.nonce, removal: removal))
        }
        return Array(merged.filter { $0.removal == nil }.prefix(keptCount))
            + merged.filter { $0.removal != nil }.prefix(keptCount)
    }
}

extension [BatchCreation] {
    /// The form in the ledger and on the wire; empty for an empty list.
    package var bytes: [UInt8] {
        var writer = ByteWriter()
        for creation in self {
            writer.number(creation.seconds)
            writer.number(creation.nonce)
            writer.number(creation.removal == nil ? 0 : 1)
            guard let removal = creation.removal else { continue }
            writer.number(removal.seconds)
            writer.string([UInt8](removal.nodeName.utf8))
        }
        return writer.bytes
    }

    /// Reads `bytes`. Returns nil for anything else.
    package init?(bytes: [UInt8]) {
        var creations: [BatchCreation] = []
        var reader = ByteReader(bytes)
        while !reader.isAtEnd {
            guard creations.count < 2 * BatchCreation.keptCount, let seconds = reader.word(), let nonce = reader.word(),
                let isRemoved = reader.number(upTo: 1)
            else { return nil }
            var creation = BatchCreation(seconds: Int64(bitPattern: seconds), nonce: nonce)
            if isRemoved == 1 {
                guard let time = reader.word(), let name = reader.text(upTo: Limits.memberLabelByteCount) else {
                    return nil
                }
                creation.removal = BatchRemoval(seconds: Int64(bitPattern: time), nodeName: name)
            }
            creations.append(creation)
        }
        self = creations
    }
}

extension Batch {
    /// Its creations, including the implied one of a batch that an earlier release created.
    package var allCreations: [BatchCreation] { creations.isEmpty ? [impliedCreation] : creations }

    var impliedCreation: BatchCreation {
        BatchCreation(seconds: createdSeconds, nonce: 0, removal: isRemoved ? BatchRemoval() : nil)
    }

    /// The latest removal of any of its creations.
    package var latestRemoval: BatchRemoval? { allCreations.compactMap(\.removal).max { $0.seconds < $1.seconds } }

    /// The tombstone that removes every creation that this copy knows.
    package func removed(_ removal: BatchRemoval, by node: NodeID) -> Batch {
        var tombstone = self
        let removed = allCreations.map {
            BatchCreation(seconds: $0.seconds, nonce: $0.nonce, removal: $0.removal ?? removal)
        }
        // The creations that were live come first, so that the limit never drops one of them.
        tombstone.creations = BatchCreation.merge(Array(removed.prefix(BatchCreation.keptCount)), [])
        tombstone.isRemoved = true
        tombstone.version += 1
        tombstone.writer = node
        return tombstone
    }
}
