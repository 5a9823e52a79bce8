// What of the cluster is kept in the data directory: the keyring, the members that were known, what they cost, the latest
// boot.
//
// All are small text files that are replaced as a whole (written beside, synced, renamed), so that a crash leaves the
// old or the new one. Losing the members costs a seed; losing the boot is noticed by the cluster
// (docs/internals/membership.md#duplicate-node-ids).

import ClusterModel
import FoundationEssentials
import Glibc
import Membership
import NodeSupport
import SystemPackage
import SystemSupport
import Wire

package enum ClusterFiles {
    /// The ring of keys, mode 0600. Made from the key file at the first start; changed by `node keys` from then on. A
    /// node that nobody else reaches has a key of its own, `loopback.key`, which never becomes that of a cluster.
    static func keyringPath(in directory: String) -> String { directory + "/cluster.keys" }
    /// Where `node start` looks for a key when no file is named.
    static func defaultKeyPath(in directory: String) -> String { directory + "/cluster.key" }
    static func loopbackKeyPath(in directory: String) -> String { directory + "/loopback.key" }
    static func membersPath(in directory: String) -> String { directory + "/members" }
    private static func seedsPath(in directory: String) -> String { directory + "/seeds" }
    static func identityPath(in directory: String) -> String { directory + "/node-id" }
    static func bootPath(in directory: String) -> String { directory + "/boot" }
    static func costsPath(in directory: String) -> String { directory + "/costs" }
    static func machinePath(in directory: String) -> String { directory + "/machine" }
    static func doublePath(in directory: String) -> String { directory + "/double" }

    /// Largest file that is read: far above what is written.
    private static let fileByteCount = 1 << 20

    // MARK: Keyring

    /// The keys of this node, and what the operator should know about them.
    ///
    /// The ring in the data directory, once there is one, decides: the key file may be older than the latest rotation,
    /// and a key that was removed must not come back with it. A key file that was written later than the ring, with a key that
    /// was never removed here, is what the operator wants: the node was off while the key was changed, or began with a wrong one.
    /// So is a configured key file of any age on a node that knows no other member: its ring has never opened anything.
    ///
    /// - Parameters:
    ///   - file: the configured key file; nil looks for `cluster.key` in the data directory.
    ///   - makesKey: where there is none, a new key is made (for a node on loopback: nobody else has to know it).
    ///   - stores: false leaves the ring on disk as it is.
    static func keyring(
        directory: String, file: String?, makesKey: Bool, stores: Bool = true
    ) throws(OperationError) -> (ring: Keyring, warning: String?) {
        let ringPath = keyringPath(in: directory)
        let path = file ?? defaultKeyPath(in: directory)
        let given = try key(at: path, mustExist: file != nil)
        if let text = try read(ringPath) {
            guard let ring = Keyring(text: text) else {
                throw OperationError(
                    "the keyring \(ringPath) is damaged", hint: "remove it: the key file will be used instead",
                    kind: .configuration)
            }
            let isOther = given.map { !ring.keys.contains($0) } ?? false
            let isWanted: Bool = isNewer(path, than: ringPath) || file != nil && members(directory: directory).isEmpty
            if isOther, let given, isWanted, try !removedKeys(directory).contains(given.digest) {
                let adopted = try adopt(given, into: ring)
                if stores { try write(keyring: adopted, directory: directory) }
                return (adopted, "the key in \(path) is not the one in the keyring: it is used from now on")
            }
            let warning =
                "the key in \(path) is ignored in favour of the keyring \(ringPath), which `node keys` manages"
            return (ring, isOther ? warning : nil)
        }
        if let given {
            let made = Keyring(given)
            try write(keyring: made, directory: directory)
            return (made, nil)
        }
        guard makesKey else {
            throw OperationError(
                "there is no cluster key: a node that is reachable from other machines needs one",
                hint: "create one with `node keygen`, copy it to every machine and set --key or [cluster] key",
                kind: .configuration)
        }
        let localPath = loopbackKeyPath(in: directory)
        if let local = try key(at: localPath, mustExist: false) { return (Keyring(local), nil) }
        let made = ClusterKey.random()
        try replace(localPath, with: made.text + "\n")
        return (Keyring(made), nil)
    }

    /// The keys that `keyring` would give, where there are any, without writing or making one.
    static func storedKeyring(directory: String, file: String?) throws(OperationError) -> Keyring? {
        if try read(keyringPath(in: directory)) != nil {
            return try keyring(directory: directory, file: file, makesKey: false, stores: false).ring
        }
        if let given = try key(at: file ?? defaultKeyPath(in: directory), mustExist: false) { return Keyring(given) }
        return try key(at: loopbackKeyPath(in: directory), mustExist: false).map { Keyring($0) }
    }

    /// What `keyring` would warn of, without writing anything. Errors are left to the start of the node.
    package static func keyWarning(directory: String, file: String?) -> String? {
        guard hasKeyring(directory: directory) else { return nil }
        return try? keyring(directory: directory, file: file, makesKey: false, stores: false).warning
    }

    /// Whether a node has ever started there with a cluster key.
    package static func hasKeyring(directory: String) -> Bool { access(keyringPath(in: directory), F_OK) == 0 }

    /// Reads a key file. Returns nil when it is not there and need not be.
    private static func key(at path: String, mustExist: Bool) throws(OperationError) -> ClusterKey? {
        guard let text = try read(path) ?? (access(path, F_OK) == 0 ? "" : nil) else {
            if !mustExist { return nil }
            throw OperationError(
                "the key file \(path) does not exist", hint: "create one with `node keygen \(path)`",
                kind: .configuration)
        }
        guard let key = ClusterKey(text: text) else {
            throw OperationError(
                "\(path) is not a cluster key: expected 64 hexadecimal digits", hint: "create one with `node keygen`",
                kind: .configuration)
        }
        return key
    }

    /// A ring of one key was never changed by `node keys`: its key is replaced. Otherwise a change may be under way, and what is
    /// accepted stays so.
    private static func adopt(_ key: ClusterKey, into ring: Keyring) throws(OperationError) -> Keyring {
        guard ring.keys.count > 1 else { return Keyring(key) }
        do throws(KeyringError) {
            var changed = ring
            try changed.add(key)
            try changed.use(key.digest)
            return changed
        } catch {
            throw OperationError("the new cluster key cannot be loaded: \(error)", kind: .configuration)
        }
    }

    private static func isNewer(_ path: String, than other: String) -> Bool {
        func changed(_ path: String) -> Date? {
            (try? FileManager.default.attributesOfItem(atPath: path))?[.modificationDate] as? Date
        }
        guard let first = changed(path), let second = changed(other) else { return false }
        return first > second
    }

    private static func removedPath(in directory: String) -> String { directory + "/cluster.keys.removed" }
    private static let removedCount = 1_000

    /// Digests of keys that this node was told to accept no longer.
    private static func removedKeys(_ directory: String) throws(OperationError) -> [String] {
        try read(removedPath(in: directory))?.split(whereSeparator: \.isNewline).map(String.init) ?? []
    }

    package static func note(removed digest: String, directory: String) throws(OperationError) {
        let known = try removedKeys(directory).filter { $0 != digest }
        let all = (known + [digest]).suffix(removedCount)
        try replace(removedPath(in: directory), with: all.map { $0 + "\n" }.joined())
    }

    package static func write(keyring: Keyring, directory: String) throws(OperationError) {
        try replace(keyringPath(in: directory), with: keyring.text)
    }

    /// What is wrong with the key file's mode; nil when nobody else can read it, or there is none.
    static func exposure(directory: String, file: String?) -> String? {
        let path = file ?? defaultKeyPath(in: directory)
        guard let status = FileStatus(path), status.permissions & 0o044 != 0 else { return nil }
        return "other users can read the key file \(path), and anyone with the key can join the cluster: chmod 600 it"
    }

    // MARK: Seeds

    /// The seeds that the node was last told to join; none when it has joined.
    package static func seeds(directory: String) -> [String] {
        let text = (try? read(seedsPath(in: directory))) ?? nil
        return text?.split(whereSeparator: \.isNewline).prefix(Limits.seedCount).map(String.init) ?? []
    }

    package static func write(seeds: [String], directory: String) throws(OperationError) {
        guard !seeds.isEmpty else { return try remove(seedsPath(in: directory)) }
        try replace(seedsPath(in: directory), with: seeds.map { $0 + "\n" }.joined())
    }

    // MARK: Members

    /// One line a member: id, endpoint's address, port, name.
    package static func write(members: [RememberedMember], directory: String) throws(OperationError) {
        let lines = members.map { member in
            let address = member.endpoint.address.hex
            return "\(member.id) \(address) \(member.endpoint.port) \(member.name)\n"
        }
        try replace(membersPath(in: directory), with: lines.joined())
    }

    /// Where the members of the latest run were. A line that cannot be read is passed over: this is a help, not a truth.
    package static func members(directory: String) -> [RememberedMember] {
        guard let text = try? read(membersPath(in: directory)) else { return [] }
        return text.split(whereSeparator: \.isNewline).prefix(Limits.seedCount).compactMap { line in
            let fields = line.split(separator: " ", maxSplits: 3, omittingEmptySubsequences: false)
            guard fields.count >= 3, let id = Bits128(hex: fields[0]), let address = Bits128(hex: fields[1]),
                let port = UInt16(fields[2]), port != 0
            else { return nil }
            return RememberedMember(
                id: NodeID(id), name: fields.dropFirst(3).joined(), endpoint: Endpoint(address: address, port: port))
        }
    }

    // MARK: Costs

    package static func write(costs: [NodeID: MachineCost], directory: String) throws(OperationError) {
        let lines = costs.sorted { $0.key < $1.key }.map { "\($0) \($1.perHour) \($1.spent)\n" }
        try replace(costsPath(in: directory), with: lines.joined())
    }

    /// What the machines had cost, as far as it was written. A line that cannot be read is passed over.
    static func costs(directory: String) -> [NodeID: MachineCost] {
        guard let text = try? read(costsPath(in: directory)) else { return [:] }
        var costs: [NodeID: MachineCost] = [:]
        for line in text.split(whereSeparator: \.isNewline).prefix(Limits.costMachineCount) {
            let fields = line.split(separator: " ")
            guard fields.count == 3, let id = Bits128(hex: fields[0]), let perHour = UInt64(fields[1]),
                let spent = UInt64(fields[2])
            else { continue }
            costs[NodeID(id)] = MachineCost(perHour: perHour, spent: spent)
        }
        return costs
    }

    // MARK: Boot

    /// The boot to start with: above that of the ledger's count and above every one that this directory has had.
    package static func boot(ledger: Boot, directory: String) throws(OperationError) -> Boot {
        let path = bootPath(in: directory)
        let latest = try read(path).flatMap { UInt64($0.trimmed) } ?? 0
        let (next, overflow) = latest.addingReportingOverflow(1)
        guard !overflow else {
            throw OperationError("the boot counter \(path) is damaged", hint: "remove the file", kind: .configuration)
        }
        let boot = Boot(max(ledger.rawValue, next))
        try write(boot: boot, directory: directory)
        return boot
    }

    package static func write(boot: Boot, directory: String) throws(OperationError) {
        try replace(bootPath(in: directory), with: "\(boot.rawValue)\n")
    }

    // MARK: Identity

    /// The node's ID; nil if none is stored. It is kept outside the ledger, so that a ledger that replaces a damaged
    /// one belongs to the same node.
    package static func identity(directory: String) throws(OperationError) -> NodeID? {
        try read(identityPath(in: directory)).flatMap { text in
            Bits128(hex: text.trimmed).map(NodeID.init)
        }
    }

    package static func write(identity: NodeID, directory: String) throws(OperationError) {
        guard try Self.identity(directory: directory) != identity else { return }
        try replace(identityPath(in: directory), with: "\(identity)\n")
    }

    /// The directory belongs to a new node from the next start on: the old one runs elsewhere.
    static func forgetIdentity(directory: String) throws(OperationError) {
        let paths = [identityPath, bootPath, machinePath, doublePath].map { $0(directory) }
        for path in paths { try remove(path) }
    }

    /// Where another process with this directory's identity was met; nil when none was.
    static func double(directory: String) throws(OperationError) -> String? {
        try read(doublePath(in: directory))?.trimmed
    }

    /// Remembers it for the next start, which becomes a node of its own if the other one still runs.
    package static func write(double endpoint: Endpoint?, directory: String) throws(OperationError) {
        guard let endpoint else { return try remove(doublePath(in: directory)) }
        try replace(doublePath(in: directory), with: "\(endpoint)\n")
    }

    // MARK: Machine

    /// Where the directory was used last; nil when no node has said so yet.
    static func machine(directory: String) throws(OperationError) -> MachineFacts? {
        try read(machinePath(in: directory)).map { MachineFacts(text: $0) }
    }

    /// Whether a node has ever completed its start there.
    package static func hasServed(directory: String) -> Bool { access(machinePath(in: directory), F_OK) == 0 }

    package static func write(machine: MachineFacts, directory: String) throws(OperationError) {
        guard try Self.machine(directory: directory) != machine else { return }
        try replace(machinePath(in: directory), with: machine.text)
    }

    // MARK: Files

    /// The text of a file; nil when it is not there.
    private static func read(_ path: String) throws(OperationError) -> String? {
        do throws(Errno) {
            return String(validating: EncodedText.utf8(try Files.read(path, upTo: fileByteCount)), as: UTF8.self)
        } catch {
            if error == .noSuchFileOrDirectory { return nil }
            throw failure("read", path, error)
        }
    }

    private static func remove(_ path: String) throws(OperationError) {
        guard unlink(path) == 0 || errno == ENOENT else { throw failure("remove", path) }
    }

    private static func replace(_ path: String, with text: String) throws(OperationError) {
        do throws(Errno) { try AtomicFile.replace(path, with: text.utf8) } catch { throw failure("write", path, error) }
        try? Files.synchroniseFolder(FilePath(path).removingLastComponent().string)
    }

    private static func failure(_ verb: String, _ path: String, _ error: Errno = .latest) -> OperationError {
        OperationError(
            "cannot \(verb) \(path): \(error)", hint: "check the disk and the permissions")
    }
}
