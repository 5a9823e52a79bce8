// Where the models are that `node models install` adds. Every query checks the disk again, so that a running node
// finds what was installed after its start.

import Glibc
import SystemSupport

/// The line model and tessdata_best of this machine.
package struct OptionalModels: Sendable {
    /// Where root installs, for all users and the service.
    private static let systemDirectory: String = "/usr/local/share/ocr-cluster/models"

    /// The model directories, in the order in which they are searched.
    private let directories: [String]
    private let configuredBest: String?
    private let tessdata: String

    /// - Parameters:
    ///   - directory: `[ocr] model_dir`; empty for the user's and the system's.
    ///   - best: `[ocr] tessdata_best`; empty to search for it.
    ///   - tessdata: the directory of the standard models.
    package init(directory: String = "", best: String = "", tessdata: String) {
        directories = Self.directories(configured: directory)
        configuredBest = best.isEmpty ? nil : best
        self.tessdata = tessdata
    }

    /// Where standard models go that cannot be added to those of the installation, in the order in which they are searched.
    /// This user installs to the first.
    ///
    /// - Parameter directory: `[ocr] model_dir`.
    package static func ownTessdata(directory: String) -> [String] {
        // A copy of the archive's two models must not hide the distribution's from another installation.
        directories(configured: directory).map {
            $0 + (Installation.current.isPortable ? "/tessdata-portable" : "/tessdata")
        }
    }

    private static func directories(configured: String) -> [String] {
        configured.isEmpty ? [userDirectory, systemDirectory].compactMap(\.self) : [configured]
    }

    /// By the XDG Base Directory Specification.
    private static var userDirectory: String? {
        func path(_ variable: String) -> String? {
            getenv(variable).map { String(cString: $0) }.flatMap { $0.hasPrefix("/") ? $0 : nil }
        }
        // Under sudo HOME may still be the caller's, and root must not load that user's libraries.
        let home: String? = geteuid() == 0 ? nil : path("HOME")
        return (path("XDG_DATA_HOME") ?? home.map { $0 + "/.local/share" }).map { $0 + "/ocr-cluster/models" }
    }

    /// The directory that this user installs to.
    package var installDirectory: String { directories[0] }

    /// Nil if it is not installed.
    package var lineModel: LineModelFiles? {
        directories.lazy.compactMap { LineModelFiles(directory: "\($0)/\(LineModelFiles.name)") }.first
    }

    /// The directory of tessdata_best; nil if there is none with a model in it.
    package var bestTessdata: String? {
        let configured: String? = ModelDirectory.locateBest(configured: configuredBest, beside: tessdata)
        guard configured == nil, configuredBest == nil else { return configured }
        let own: String? = directories.lazy.compactMap { ModelDirectory.locate(configured: $0 + "/tessdata_best") }
            .first
        guard own == nil, directories.contains(where: { $0 + "/tessdata" == tessdata }) else { return own }
        // A copy of the standard models must not hide what is beside the originals.
        return ModelDirectory.standard.flatMap { ModelDirectory.locateBest(configured: nil, beside: $0) }
    }

    /// Where further models of tessdata_best go. Workers use one directory, so a second one would hide the first.
    package var bestInstallDirectory: String { bestTessdata ?? configuredBest ?? installDirectory + "/tessdata_best" }
}
