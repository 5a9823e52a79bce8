// On which machine, and where on it, a data directory was used last: so that a copy of it is known before it speaks.
//
// Three things look alike from inside. A copied machine image, a restored backup and a disk that was moved all find files that
// were last used elsewhere; only in the first case does the node still run there. Whether it does the others know
// (`PreviousIdentity`); this file only says when they have to be asked.

import CShims
import ClusterModel
import SystemSupport

/// What tells a machine and a directory from others, as far as it is there without asking a network. A fact that is not
/// known is empty.
package struct MachineFacts: Hashable, Sendable {
    /// The cloud's name of the machine, which no image carries.
    var instance = ""
    /// Of the installation: images often carry it.
    package var machine = ""
    /// Of the latest start of the kernel.
    package var start = ""
    /// Inode and time of birth of the data directory.
    package var directory = ""
    /// Where the node was reached.
    package var endpoint = ""
    /// The zone that the node had.
    package var zone = ""

    /// Why a data directory that was last used under `earlier` may be a copy; nil if nothing suggests that.
    package func copyEvidence(since earlier: MachineFacts) -> String? {
        if !earlier.directory.isEmpty, !directory.isEmpty, earlier.directory != directory {
            return "the data directory was copied or moved since it was last used"
        }
        if !earlier.instance.isEmpty, !instance.isEmpty {
            return earlier.instance == instance ? nil : "it was last used by the machine \(earlier.instance)"
        }
        if !earlier.start.isEmpty, earlier.start == start { return nil }
        if !earlier.machine.isEmpty, !machine.isEmpty, earlier.machine != machine {
            return "it was last used on another machine"
        }
        // Rebooted, or started from an image of the machine.
        return "the machine has rebooted since it was last used"
    }

    // MARK: Reading

    /// Those of this machine and a directory that is there.
    package static func current(directory: String) -> MachineFacts {
        var facts = MachineFacts()
        facts.machine = line("/etc/machine-id")
        facts.start = line("/proc/sys/kernel/random/boot_id")
        let tag = line("/sys/class/dmi/id/board_asset_tag")
        facts.instance = tag.hasPrefix("i-") ? tag : line("/var/lib/cloud/data/instance-id")
        var number: UInt64 = 0
        var made: Int64 = 0
        if folder_identity(directory, &number, &made) == 0 { facts.directory = "\(number).\(made)" }
        return facts
    }

    private static let lineByteCount = 256

    private static func line(_ path: String) -> String {
        let text = String(decoding: (try? Files.read(path, upTo: lineByteCount)) ?? [], as: UTF8.self).prefix {
            !$0.isNewline
        }
        return text.trimmed
    }

    // MARK: On disk

    private static let fields: KeyValuePairs<String, any WritableKeyPath<MachineFacts, String> & Sendable> = [
        "instance": \.instance, "machine": \.machine, "start": \.start, "directory": \.directory,
        "endpoint": \.endpoint, "zone": \.zone,
    ]

    /// "name value", a line each.
    package var text: String { Self.fields.map { "\($0.key) \(self[keyPath: $0.value])\n" }.joined() }

    /// Reads what `text` wrote; what cannot be read is not known.
    package init(text: String) {
        for line in text.split(whereSeparator: \.isNewline) {
            let parts = line.split(separator: " ", maxSplits: 1).map(String.init)
            guard parts.count == 2, let field = Self.fields.first(where: { $0.key == parts[0] }) else { continue }
            self[keyPath: field.value] = parts[1]
        }
    }

    package init() {}
}
