// Gives the ledger of a copied data directory a new node identity. Records that only this copy has are kept, and the
// other nodes bring the rest up to date (docs/operating/backup.md#copied-moved-and-restored-disks).

import ClusterModel
import Glibc
import SQLite

/// Lets a new node adopt the ledger of a copied data directory.
package enum LedgerAdoption {
    /// Puts a new, random node id into the ledger of a data directory. Records, debts and bodies stay as they are.
    ///
    /// Returns false when there is no ledger. Throws `locked` while a node uses the directory, `corrupt`, `diskFull`, `ioError`;
    /// then the ledger has the id that it had.
    package static func takeOver(directory: String) throws(LedgerError) -> Bool {
        let dataDirectory = try DataDirectory(path: directory)
        defer { dataDirectory.unlock() }
        let path = DataDirectory.ledgerPath(in: directory)
        guard access(path, F_OK) == 0 else { return false }
        let connection = try SQLConnection(path: path, creates: false)
        guard try LedgerIdentity(connection) != nil else { return false }
        var random = SystemRandomNumberGenerator()
        let update = try connection.prepare("UPDATE meta SET value = ? WHERE name = 'node_id'")
        try update.with(Bits128(high: random.next(), low: random.next())).run()
        return true
    }
}
