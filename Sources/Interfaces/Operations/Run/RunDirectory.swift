// Chooses and creates the data directory of the private node that `node run` starts. A rerun finds the same directory,
// and so does not recognise finished pages again.

import ClusterModel
import Glibc
import Results
import SystemPackage
import SystemSupport

/// The private node's data directory for one output destination. The same command finds the same directory again, even
/// after the destination was moved.
struct RunDirectory {
    private let directory: String
    /// What goes to standard output leaves nothing behind.
    private let scratch: ScratchFolder?
    /// Whether the data directory is the scratch folder, which a node removes when it ends.
    let isScratch: Bool
    /// The file in the output folder that names the directory; nil unless that is in the user's state folder.
    private let pointer: [UInt8]?

    private static let nameLength: Int = 12
    private static let stateFile: [UInt8] = Array("/.ocr-state".utf8)
    private static let clientFile: [UInt8] = Array("/.ocr-client".utf8)

    /// Whether only runs have ever used the directory.
    var isForRunsOnly: Bool { pointer != nil }

    /// - Parameters:
    ///   - folder: where the results go, absolute; nil for standard output.
    ///   - named: a data directory that the command line names.
    init(folder: [UInt8]?, named: String?, environment: [String: String]) throws {
        scratch = folder == nil ? try ScratchFolder() : nil
        isScratch = folder == nil && named == nil
        pointer = named == nil ? folder.map { $0 + Self.stateFile } : nil
        if let named {
            directory = DataDirectories.absolute(named)
        } else if let folder {
            let state = Self.stateFolder(environment)
            directory =
                state + "/"
                + (pointer.flatMap(Self.name(in:)) ?? String(StreamDigest.sha256(of: folder).prefix(Self.nameLength)))
        } else {
            directory = String(decoding: scratch?.path ?? [], as: UTF8.self)
        }
    }

    private static func name(in pointer: [UInt8]) -> String? {
        guard let file = try? FileDescriptor.open(bytes: pointer) else { return nil }
        defer { file.release() }
        let name = String(decoding: (try? file.read(upTo: nameLength)) ?? [], as: UTF8.self)
        return name.count == nameLength && name.allSatisfy(\.isHexDigit) ? name : nil
    }

    /// Tells that a node runs there. The output folder must exist.
    func noteNode() {
        if isScratch { scratch?.handOver() }
        guard let pointer else { return }
        Self.write(String(directory.suffix(Self.nameLength)), to: pointer)
        // Without the file, `search` only says that there is no node.
        try? AtomicFile.replace(
            directory + "/output", with: pointer.dropLast(Self.stateFile.count), synchronises: false)
    }

    /// The output folders of this user's temporary nodes. The latest is first.
    static func earlier(_ environment: [String: String]) -> [[UInt8]] {
        let state: String = stateFolder(environment)
        let runs: [(folder: [UInt8], time: Int)] = ((try? Files.names(in: state)) ?? []).compactMap { name in
            var status = stat()
            guard let folder = try? Files.read("\(state)/\(name)/output", upTo: Int(PATH_MAX)),
                Self.name(in: folder + stateFile) == name,
                stat("\(state)/\(name)/output", &status) == 0, status.st_uid == geteuid()
            else { return nil }
            return (folder, status.st_mtim.tv_sec * 1_000_000_000 + status.st_mtim.tv_nsec)
        }
        return runs.sorted { $0.time > $1.time }.map(\.folder)
    }

    private static func write(_ name: String, to path: [UInt8]) {
        // Without the file, the next run only recognises everything again.
        guard Self.name(in: path) == nil,
            let file = try? FileDescriptor.open(
                bytes: path, .writeOnly, options: [.create, .truncate, .noFollow], permissions: 0o666)
        else { return }
        defer { file.release() }
        try? file.write(all: "\(name)\n".utf8)
    }

    /// The id that an output folder has towards remote nodes, which is made with the folder. Call it before the folder is
    /// opened, and `keep(clientID:in:)` afterwards. Nil for a folder of a release before 0.3, whose batch has none.
    static func clientID(of folder: [UInt8]) -> String? {
        if let known = name(in: folder + clientFile) { return known }
        let isUsed: Bool = CPath.with(folder + Array("/.ocr-sources".utf8)) { access($0, F_OK) == 0 }
        return isUsed ? nil : HexText.text((0..<nameLength / 2).map { _ in .random(in: .min ... .max) })
    }

    static func keep(clientID: String, in folder: [UInt8]) { write(clientID, to: folder + clientFile) }

    /// Where an image of standard input is put, for as long as its result is wanted.
    func imageFolder() throws -> [UInt8] { try scratch?.path ?? makeDirectory() }

    /// The directory, made for this user alone.
    func makeDirectory() throws -> [UInt8] {
        guard !belongsToAnotherUser else {
            throw OperationError(
                "\(HumanText.printable(directory)) is the data directory of another user's node, which is not running "
                    + "or may be unable to read these sources",
                hint: "omit --data-dir to use a temporary node, or run the command as that user", kind: .refused)
        }
        do {
            try DataDirectories.makeDirectory(directory)
        } catch let failure as OperationError {
            // Users of services often have no home.
            throw OperationError(
                failure.message, hint: "specify a writable directory with --data-dir", kind: failure.kind)
        }
        return Array(directory.utf8)
    }

    /// Files that a node of this user leaves there would keep the owner's node from starting. The package marks its directory
    /// with the setgid bit before any node has run.
    private var belongsToAnotherUser: Bool {
        if let lock = FileStatus(directory + "/lock") { return lock.owner != geteuid() }
        guard let status = FileStatus(directory) else { return false }
        return status.owner != geteuid() && status.permissions == Self.packagePermissions
    }

    private static let packagePermissions: UInt32 = 0o2750

    /// Where programs of a user keep what they need again (XDG Base Directory Specification).
    static func stateFolder(_ environment: [String: String]) -> String {
        if let state = environment["XDG_STATE_HOME"], state.hasPrefix("/") { return state + "/ocr-cluster" }
        if let home = environment["HOME"], home.hasPrefix("/") { return home + "/.local/state/ocr-cluster" }
        let name: String = "/ocr-cluster-\(geteuid())"
        // Up to release 0.3 the default was /tmp, and the runs that began there must resume.
        let earlier: String? = FileStatus("/tmp" + name)?.owner == geteuid() ? "/tmp" : nil
        return Files.temporaryFolder(named: environment["TMPDIR"] ?? earlier) + name
    }
}
