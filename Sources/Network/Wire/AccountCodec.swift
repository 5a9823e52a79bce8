// Accounts and completeness as protobuf, in the reports of nodes and in the answers to commands.

import ClusterModel
internal import FoundationEssentials

extension Ocr_V1_AccountMessage {
    /// The highest weight that is believed, so that the weights of all nodes and batches can be added.
    private static let weightLimit: UInt64 = 1 << 36

    package init(_ account: BatchAccount) {
        self.init()
        digest = account.digest
        submissionsDigest = account.submissionsDigest
        weight = UInt64(clamping: account.weight)
        askedWeight = UInt64(clamping: account.askedWeight)
        for (cell, count) in account.missing.sorted(by: { $0.key < $1.key }) {
            shortCells.append(UInt32(clamping: cell.rawValue))
            missing.append(UInt32(clamping: count))
        }
        heldCount = UInt64(clamping: account.held.count)
        heldChecksum = account.held.checksum
        waivers = Data(account.waivers.bytes)
    }

    /// Nil if the message makes no sense for this layout.
    package func account(layout: ShardLayout) -> BatchAccount? {
        guard shortCells.count == missing.count, shortCells.allSatisfy({ $0 < 2 * layout.count }),
            max(weight, askedWeight) <= Self.weightLimit, let waivers = Inventory(bytes: Array(waivers), layout: layout)
        else { return nil }
        var account = BatchAccount()
        account.digest = digest
        account.submissionsDigest = submissionsDigest
        account.held = KeyTally(count: Int(min(heldCount, Self.weightLimit)), checksum: heldChecksum)
        account.weight = Int(weight)
        account.askedWeight = Int(askedWeight)
        for (cell, count) in zip(shortCells, missing) {
            account.missing[InventoryCell(rawValue: Int(cell))] = Int(count)
        }
        account.waivers = waivers
        return account
    }
}

extension Ocr_V1_CompletenessStatus {
    package init(_ completeness: Completeness) {
        self.init()
        switch completeness {
        case .complete: state = "complete"
        case .unknown(let why): (state, reason) = ("unknown", why.rawValue)
        case .short(let count): (state, missing) = ("short", UInt64(clamping: count))
        }
    }

    /// Nil in an answer that does not judge it. A state or reason of a later version is unknown, never complete.
    package var value: Completeness? {
        switch state {
        case "": nil
        case "complete": .complete
        case "short": .short(Int(clamping: missing))
        default: .unknown(Completeness.Reason(rawValue: reason) ?? .inventoryStale)
        }
    }
}
