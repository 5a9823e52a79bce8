// Whether `accelerate` speeds up this machine's `tesseract`. The launcher is run, because only that process can tell.

import ClusterModel
import Glibc
import OCRClient
import Results
import SystemPackage
import SystemSupport

enum AcceleratorCheck {
    private static let name: String = "accelerate"
    /// How long the check waits for `tesseract` to exit.
    private static let timeout: Duration = .seconds(60)
    private static let outputByteLimit: Int = 16 << 10
    /// The launcher's exit status where there is no `tesseract`.
    private static let notFound: Int32 = 127

    static func finding(environment: [String: String]) async -> DoctorFinding {
        do {
            let accelerator = try Accelerator()
            let (status, output) = try await run(accelerator, environment: environment)
            return finding(status: status, output: output, directory: accelerator.directory)
        } catch {
            let failure = OperationError(from: error)
            return DoctorFinding(name, .warn, "not active: \(failure.message)", fix: failure.hint)
        }
    }

    private static func finding(status: Int32, output: String, directory: String) -> DoctorFinding {
        func details(of outcome: String) -> String? {
            let start: String = "accelerate: \(outcome): "
            return output.split(separator: "\n").first { $0.hasPrefix(start) }.map {
                HumanText.printable(String($0.dropFirst(start.count)))
            }
        }
        if let details = details(of: "fast") {
            return DoctorFinding(name, .ok, "active (\(details)) for commands with \(directory) first in PATH")
        }
        guard status != notFound || output.contains("accelerate: ") else {
            return DoctorFinding(name, .ok, "not active: there is no tesseract command in PATH")
        }
        return DoctorFinding(
            name, .warn, "not active: \(details(of: "unmodified") ?? "tesseract does not load the preloaded library")",
            fix: "tesseract still works, at its usual speed; see docs/guides/accelerate.md")
    }

    /// With an empty input: the launcher decides, and runs its self-test, before it reads an image.
    private static func run(_ accelerator: Accelerator, environment: [String: String]) async throws -> (
        status: Int32, output: String
    ) {
        var environment: [String: String] = environment
        environment["PATH"] = accelerator.prepended(to: environment["PATH"])
        environment["NODE_ACCELERATE_LOG"] = "-"
        let pipe = try SpawnedProcess.pipe()
        defer { for end in [pipe.read, pipe.write] { end.release() } }
        _ = fcntl(pipe.read.rawValue, F_SETFL, O_NONBLOCK)
        let process = try SpawnedProcess(
            accelerator.command, arguments: ["tesseract", "/dev/null", "stdout"], environment: environment, output: nil,
            errors: pipe.write)
        defer { process.killAll() }
        guard let status = try await process.exitStatus(within: timeout) else {
            throw OperationError("tesseract did not exit within a minute", hint: "check that it works by itself")
        }
        return (status, String(decoding: (try? pipe.read.readSome(upTo: outputByteLimit)) ?? [], as: UTF8.self))
    }
}
