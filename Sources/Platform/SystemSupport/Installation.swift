// Where this program is installed, and what the portable archive carries (docs/internals/portable-archive.md).

import Glibc
import SystemPackage

/// The files of the running program.
package struct Installation: Hashable, Sendable {
    /// The running binary itself, even when its file was replaced meanwhile.
    private static let runningFile: String = "/proc/self/exe"
    /// What the kernel runs in the portable archive, relative to its prefix. packaging/portable/launcher.c starts it.
    private static let loader: String = "/lib/ocr-cluster/runtime/ld.so"
    /// The launcher puts this before the names of `hostVariables`, so that the archive's loader ignores them.
    private static let hiddenPrefix: String = "OCR_HOST_"
    private static let hostVariables: [String] = ["LD_PRELOAD", "LD_AUDIT"]

    package static let current = Installation(running: target(of: runningFile) ?? runningFile)

    /// The absolute path of the command, without symbolic links: `PREFIX/bin/ocr-node`, or the binary of a build.
    package let program: String
    /// Whether it is the portable archive, which carries its own libraries and data.
    package let isPortable: Bool

    /// - Parameter file: what `/proc/self/exe` points to.
    package init(running file: String) {
        let mark: String = " (deleted)"
        let path: String = file.hasSuffix(mark) ? String(file.dropLast(mark.count)) : file
        isPortable = path.hasSuffix(Self.loader)
        program = isPortable ? path.dropLast(Self.loader.count) + "/bin/ocr-node" : path
    }

    /// The directory above that of `program`. An installation has `bin`, `lib` and `share` there.
    package var prefix: String { FilePath(program).removingLastComponent().removingLastComponent().string }

    /// The file to execute in order to start this program again.
    package var executable: String { isPortable ? program : Self.runningFile }

    /// The path of data that only the portable archive has, such as "tessdata"; nil in other installations.
    package func carried(_ name: String) -> String? { isPortable ? path("share/ocr-cluster/" + name) : nil }

    /// What makes the carried libraries use the carried modules and fonts. For our own workers, never for other programs.
    package var libraryEnvironment: [String] {
        guard let fonts = carried("fonts") else { return [] }
        let runtime: String = path("lib/ocr-cluster/runtime")
        return [
            "GCONV_PATH=\(runtime)/gconv", "LOCPATH=\(runtime)/locale", "LIBHEIF_PLUGIN_PATH=\(runtime)/libheif",
            "FONTCONFIG_FILE=\(fonts)/fonts.conf",
        ]
    }

    /// Gives back the variables that the launcher has hidden, so that child programs get the user's environment.
    /// Call it before any thread starts.
    package func restoreEnvironment() {
        guard isPortable else { return }
        for name in Self.hostVariables {
            guard let value = getenv(Self.hiddenPrefix + name) else { continue }
            setenv(name, value, 1)
            unsetenv(Self.hiddenPrefix + name)
        }
    }

    private func path(_ relative: String) -> String { FilePath(prefix).appending(relative).string }

    private static func target(of link: String) -> String? {
        var bytes = [UInt8](repeating: 0, count: Int(PATH_MAX))
        let count: Int = readlink(link, &bytes, bytes.count)
        return count > 0 ? String(decoding: bytes[..<count], as: UTF8.self) : nil
    }
}
