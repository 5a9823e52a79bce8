// The rows of `meta` that say whose ledger this is.

import ClusterModel
import SQLite

struct LedgerIdentity {
    let nodeID: NodeID
    let boot: UInt64
    let layout: ShardLayout
    let wasClosedCleanly: Bool
}

extension LedgerIdentity {
    /// Reads `meta`; nil in a ledger whose making was interrupted before it was named.
    init?(_ connection: SQLConnection) throws(LedgerError) {
        let query = try connection.prepare("SELECT value FROM meta WHERE name = 'node_id'")
        guard let bits = try query.rows({ $0.bits(0) }).first else { return nil }
        func number(_ name: String) throws(LedgerError) -> Int64? {
            try connection.integer("SELECT value FROM meta WHERE name = '\(name)'")
        }
        guard let bits, let boot = try number("boot"), let exponent = try number("shard_exponent"),
            (0...16).contains(exponent), let clean = try number("clean")
        else { throw .corrupt("the table meta lacks the node's identity") }
        nodeID = NodeID(bits)
        self.boot = UInt64(bitPattern: boot)
        layout = ShardLayout(exponent: Int(exponent))
        wasClosedCleanly = clean != 0
    }

    /// - Parameter nodeID: for a ledger that has no identity yet; nil draws one.
    static func readOrCreate(
        _ connection: SQLConnection, _ layout: ShardLayout, _ nodeID: NodeID?
    ) throws(LedgerError) -> LedgerIdentity {
        if let known = try LedgerIdentity(connection) { return known }
        var random = SystemRandomNumberGenerator()
        let identity = LedgerIdentity(
            nodeID: nodeID ?? NodeID(Bits128(high: random.next(), low: random.next())), boot: 0, layout: layout,
            wasClosedCleanly: true)
        try connection.transaction { () throws(LedgerError) in
            let insert = try connection.prepare("INSERT INTO meta(name, value) VALUES (?, ?)")
            try insert.with("node_id", identity.nodeID.bits).run()
            let numbers = [
                ("boot", 0), ("shard_exponent", layout.exponent), ("clean", 1), ("next_record", 1),
                ("next_result", 1), ("next_owed", 1), ("divergent", 0),
            ]
            for (name, value) in numbers { try insert.with(name, value).run() }
        }
        return identity
    }

    /// Raises the boot counter and marks the ledger as in use, durably. From now on digests on disk would be out of date.
    func noteOpened(_ connection: SQLConnection) throws(LedgerError) {
        try connection.transaction { () throws(LedgerError) in
            try connection.execute(
                """
                UPDATE meta SET value = value + 1 WHERE name = 'boot';
                UPDATE meta SET value = 0 WHERE name = 'clean';
                DELETE FROM digests;
                """)
        }
    }
}

extension SQLConnection {
    /// A number of the table `meta`. Throws `corrupt` if it is missing.
    func meta(_ name: String) throws(LedgerError) -> Int64 {
        let values = try query("SELECT value FROM meta WHERE name = ?", [name]).rows { $0.integer(0) }
        guard let value = values.first else { throw .corrupt("the table meta lacks \(name)") }
        return value
    }
}
