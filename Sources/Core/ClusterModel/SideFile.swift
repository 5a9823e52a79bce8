// Identifies the metadata files that systems put beside users' files: resource forks and folder settings of macOS, and
// thumbnails and recycle bins of NAS devices and Windows. They may be named like images, but must not become jobs.

/// The one rule for them, of folders, prefixes, watches and archives.
package enum SideFile {
    private static let names: Set<String> = [
        // Macs
        ".ds_store", ".appledouble", ".appledb", ".appledesktop", ".apdisk", ".fseventsd", ".spotlight-v100",
        ".temporaryitems", ".documentrevisions-v100", ".trashes", "__macosx", "network trash folder", "temporary items",
        // Network disks: Synology, QNAP, NetApp, Samba
        "@eadir", "@tmp", "@recycle", "@recently-snapshot", ".@__thumb", "#recycle", "#snapshot", ".snapshot",
        ".recycle",
        // Windows, and desktops of Linux
        "thumbs.db", "ehthumbs.db", "desktop.ini", "$recycle.bin", "system volume information", ".thumbnails",
        "lost+found",
    ]

    /// What the name of a file or folder belongs to, as it is counted ("._*", "@eaDir"); nil for those of people.
    package static func kind(_ name: some Collection<UInt8>) -> String? {
        if name.starts(with: [UInt8(ascii: "."), UInt8(ascii: "_")]) { return "._*" }
        // The longest has 25 bytes.
        guard name.count < 32, let first = name.first, first < 0x80 else { return nil }
        let text = String(decoding: name, as: UTF8.self)
        if text.lowercased().hasPrefix(".trash-") { return ".Trash-*" }
        return names.contains(text.lowercased()) ? text : nil
    }

    /// The same of any folder in a key, or of its name.
    package static func kind(inKey key: some Collection<UInt8>) -> String? {
        key.split(separator: UInt8(ascii: "/")).lazy.compactMap { kind($0) }.first
    }
}
