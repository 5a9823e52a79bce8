// Files that systems put beside those of people: resource forks and folder settings of Macs, thumbnails and bins of network
// disks and of Windows. They may be named like images, and are none that anybody wants to have read.

/// The one rule for them, of folders, of prefixes of stores and of what is watched.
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
        key.split(separator: RawPath.slash).lazy.compactMap { kind($0) }.first
    }
}

/// Why files below a folder or prefix are passed over that nobody misses: reasons that are counted rather than listed.
package enum LeftOut {
    package static let sideFile = "a macOS, Windows or NAS metadata file"
    package static let noImage = "not an image"
    package static let noImageName = "not named like an image"

    /// What to count a file as, "*.xml"; nil for a reason that is said of each.
    package static func ending(of path: [UInt8], reason: String) -> String? {
        let name = RawPath.name(of: path)
        switch reason {
        case sideFile: return SideFile.kind(inKey: path) ?? "other"
        case noImage, noImageName: break
        default: guard reason.hasPrefix(UnreadFormat.beginning) else { return nil }
        }
        guard let dot = name.lastIndex(of: RawPath.dot), dot != name.startIndex, name.endIndex - dot <= 12 else {
            return "without an extension"
        }
        return "*" + String(decoding: name[dot...], as: UTF8.self).lowercased()
    }
}

/// Images of formats that are not read, by their first bytes.
enum UnreadFormat {
    static let beginning = "a photo in "

    /// Says the format and what to do; nil for other files.
    static func reason(_ start: [UInt8]) -> String? {
        guard start.count >= 12, start[4..<8].elementsEqual("ftyp".utf8) else { return nil }
        switch String(decoding: start[8..<12], as: UTF8.self) {
        case "heic", "heix", "heim", "heis", "hevc", "hevx", "mif1", "msf1":
            return beginning + "HEIC, which is not read: convert it to JPEG or TIFF"
        case "avif", "avis": return beginning + "AVIF, which is not read: convert it to JPEG or TIFF"
        default: return nil
        }
    }
}
