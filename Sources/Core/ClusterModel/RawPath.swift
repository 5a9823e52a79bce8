// Paths as bytes. A path of Linux is any bytes but NUL; nothing here goes through String.

/// Operations on paths that are bytes.
package enum RawPath {
    package static let slash = UInt8(ascii: "/")
    package static let dot = UInt8(ascii: ".")

    /// `path` made absolute against the absolute `base`, with empty, `.` and `..` components resolved without looking
    /// at the disk.
    package static func absolute(_ path: [UInt8], base: [UInt8]) -> [UInt8] {
        if isPlain(path) { return path }
        var components: [ArraySlice<UInt8>] = []
        for component in (path.first == slash ? path : join(base, path)).split(separator: slash)
        where !component.elementsEqual([dot]) {
            if component.elementsEqual([dot, dot]) { _ = components.popLast() } else { components.append(component) }
        }
        return [slash] + components.joined(separator: [slash])
    }

    /// Whether a path is absolute and has neither empty components nor those that begin with a dot: it is what it says.
    private static func isPlain(_ path: [UInt8]) -> Bool {
        guard path.first == slash, path.last != slash else { return false }
        var isAfterSlash = false
        for byte in path {
            if isAfterSlash, byte == slash || byte == dot { return false }
            isAfterSlash = byte == slash
        }
        return true
    }

    /// The folder that holds an absolute path.
    package static func folder(of path: [UInt8]) -> [UInt8] {
        guard let last = path.lastIndex(of: slash), last > 0 else { return [slash] }
        return Array(path[..<last])
    }

    /// `name` inside `folder`.
    package static func join(_ folder: [UInt8], _ name: some Collection<UInt8>) -> [UInt8] {
        folder.last == slash ? folder + name : folder + [slash] + name
    }

    /// The last component.
    package static func name(of path: [UInt8]) -> ArraySlice<UInt8> {
        path[(path.lastIndex(of: slash).map { $0 + 1 } ?? 0)...]
    }
}
