// Paddle's text recognition (PP-OCRv6 by rapidocr, Apache-2.0), ready to use: a virtual environment of Python with pinned
// versions below the data directory, and the program that speaks the readers' protocol. The models come with the package.

package import ClusterModel
import FoundationEssentials
import Glibc
import SystemPackage
internal import SystemSupport

/// Why a reader was not installed.
package typealias InstallationError = HintedError<PaddleInstallation>

package struct PaddleInstallation: Sendable {
    package static let name = "paddle"
    /// Written last.
    private static let mark = "installed"
    private static let pythonVersion = (3, 11)
    private static let pythonHint: String =
        "on Debian and Ubuntu: apt-get install python3-venv; on RHEL and Amazon Linux: dnf install python3.11"

    /// Latin script; Fraktur, which Tesseract reads better, and other scripts are not among them.
    package static let languages = Set(
        """
        Latin afr aze bos cat ces cym dan deu eng est eus fil fin fra gle glg hrv hun ind isl ita kmr lat script/Latin lav lit
        ltz mlt mri msa nld nor oci pol por que ron slk slv spa sqi srp_latn swa swe tur uzb vie
        """.split(whereSeparator: \.isWhitespace).map(String.init))

    package let directory: String

    /// - Parameter dataDirectory: that of the node.
    package init(dataDirectory: String) { directory = "\(dataDirectory)/readers/\(Self.name)" }

    package var isInstalled: Bool { FileManager.default.fileExists(atPath: "\(directory)/\(Self.mark)") }

    private var python: String { "\(directory)/bin/python" }

    /// The reader; nil where it is not installed.
    package var command: ReaderCommand? {
        guard isInstalled else { return nil }
        var command = ReaderCommand(arguments: [python, "\(directory)/program/paddle_reader.py"])
        command.readable = [directory] + (basePrefix.map { [$0] } ?? [])
        return command
    }

    /// Where the environment's Python itself is.
    private var basePrefix: String? {
        let settings = try? String(contentsOfFile: "\(directory)/pyvenv.cfg", encoding: .utf8)
        let line = settings?.split(separator: "\n").first { $0.hasPrefix("home") }
        guard let home = line?.split(separator: "=").last?.trimmed, home.hasPrefix("/")
        else { return nil }
        return URL(filePath: home).deletingLastPathComponent().path
    }

    /// Creates the environment from scratch. Blocks for minutes: about 100 MB are fetched from PyPI.
    ///
    /// - Parameter report: told what is being done.
    package func install(report: (String) -> Void) throws(InstallationError) {
        let manager = FileManager.default
        let system = try Self.findPython()
        do {
            if manager.fileExists(atPath: directory) { try manager.removeItem(atPath: directory) }
            try Files.makeFolder("\(directory)/program", permissions: 0o755)
            try shareFolder()
            for (name, bytes) in Self.files {
                try Data(bytes).write(to: URL(filePath: "\(directory)/program/\(name)"))
            }
        } catch {
            throw InstallationError(
                "\(directory) cannot be written: \((error as? Errno)?.reason ?? "\(error)")",
                hint: "run it as the node's user, and check the free disk space")
        }
        report("creating a virtual environment with \(system)")
        try Self.run(
            [system, "-m", "venv", directory], otherwise: Self.pythonHint)
        report("downloading rapidocr, onnxruntime and their dependencies")
        try Self.run(
            [
                python, "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--no-deps",
                "--only-binary", ":all:", "-r", "\(directory)/program/requirements.txt",
            ], otherwise: "it needs PyPI, or a mirror (PIP_INDEX_URL), and wheels for this processor")
        report("testing the installation")
        try Self.run(
            [python, "-c", "import rapidocr, onnxruntime, cv2"], otherwise: "the message above says what is missing")
        guard manager.createFile(atPath: "\(directory)/\(Self.mark)", contents: Data()) else {
            throw InstallationError("\(directory) cannot be written", hint: "check the free disk space")
        }
    }

    /// The node keeps answers and pages beside the environment, which root may have made for the user of a service.
    private func shareFolder() throws {
        let folder = URL(filePath: directory).deletingLastPathComponent()
        let owner = try FileManager.default.attributesOfItem(atPath: folder.deletingLastPathComponent().path)
        guard geteuid() == 0, let user = owner[.ownerAccountID], let group = owner[.groupOwnerAccountID] else { return }
        try FileManager.default.setAttributes(
            [.ownerAccountID: user, .groupOwnerAccountID: group], ofItemAtPath: folder.path)
    }

    private static let files: [(name: String, bytes: [UInt8])] = [
        ("paddle_reader.py", PackageResources.paddle_reader_py),
        ("reading_order.py", PackageResources.reading_order_py),
        ("line_protocol.py", PackageResources.line_protocol_py),
        ("requirements.txt", PackageResources.requirements_txt),
    ]

    /// The first Python of PATH that is new enough.
    private static func findPython() throws(InstallationError) -> String {
        let directories = (ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin").split(separator: ":")
        let names = ["python3", "python3.13", "python3.12", "python3.11"]
        for path in names.flatMap({ name in directories.map { "\($0)/\(name)" } }) where access(path, X_OK) == 0 {
            let question = "import sys; sys.exit(sys.version_info < \(pythonVersion))"
            if (try? run([path, "-c", question], otherwise: "")) != nil { return path }
        }
        throw InstallationError(
            "there is no Python \(pythonVersion.0).\(pythonVersion.1) or newer in PATH",
            hint: pythonHint)
    }

    private static func run(_ arguments: [String], otherwise hint: String) throws(InstallationError) {
        let status: Int32
        do throws(Errno) {
            // Results of a command are its own.
            status = try SpawnedProcess(
                arguments[0], arguments: arguments,
                environment: ProcessInfo.processInfo.environment.merging(ReaderStart.noTelemetry) { $1 },
                output: .standardError, errors: .standardError, isDetached: false
            ).wait()
        } catch {
            throw InstallationError("\(arguments[0]) cannot be run: \(error.reason)", hint: hint)
        }
        guard status == 0 else {
            let words = arguments.prefix(4).joined(separator: " ")
            throw InstallationError("`\(words) …` exited with status \(status)", hint: hint)
        }
    }
}
