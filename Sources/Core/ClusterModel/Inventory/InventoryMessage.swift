// The messages that replicate batch inventories between nodes.

/// One step in comparing or announcing inventories.
package enum InventoryMessage: Hashable, Sendable {
    /// The digest of all of the sender's inventories. A node with another digest answers with `list`.
    case digest(UInt64)
    /// The sender's digest for each batch, at most `Limits.catalogueChunkCount`. Answered by `update` for those that differ.
    case list([BatchDigest])
    case update(InventoryUpdate)
    /// The update with this number is committed at the sender.
    case receipt(UInt64)

    /// Its size on the wire, roughly.
    package var approximateByteCount: Int {
        switch self {
        case .digest, .receipt: 16
        case .list(let digests): 64 * digests.count
        case .update(let update):
            update.inventory.submissions.values.reduce(256 + 24 * update.inventory.cells.count) {
                $0 + 64 + $1.command.utf8.count + $1.recipe.count + $1.cursor.count
            }
        }
    }
}

/// A batch and the digest of what a node knows about it.
package struct BatchDigest: Hashable, Sendable {
    package let batch: BatchID
    package let digest: UInt64

    package init(batch: BatchID, digest: UInt64) {
        self.batch = batch
        self.digest = digest
    }
}

/// A batch and some or all of its inventory, for the receiver to merge.
package struct InventoryUpdate: Hashable, Sendable {
    package let batch: Batch
    package let inventory: Inventory
    /// Not 0 if the sender wants a `receipt`.
    package let number: UInt64
    /// Whether this is all that the sender has. The receiver then answers with what the sender lacks.
    package let isWhole: Bool

    package init(batch: Batch, inventory: Inventory, number: UInt64 = 0, isWhole: Bool = false) {
        self.batch = batch
        self.inventory = inventory
        self.number = number
        self.isWhole = isWhole
    }
}
