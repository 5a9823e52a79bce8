// `credential_process` of a profile: a program that prints credentials as JSON.

import FoundationEssentials
internal import Glibc
import SystemPackage
import SystemSupport

enum CredentialProcess {
    /// How long a `credential_process` command may take to print its credentials.
    static let timeout = Duration.seconds(60)

    /// Runs the command by the shell, as AWS's own programs do, and reads what it prints. What it complains of is not
    /// kept: it may hold a secret.
    static func run(
        _ command: String, _ context: CredentialContext, profile: String, timeout: Duration = timeout
    ) async throws(CredentialError) -> Credentials {
        let source = "credential_process of profile \(profile)"
        let bytes = try await output(of: command, context.environment, source, timeout)
        let credentials = try CredentialDocument.credentials(bytes, from: source)
        if (try? JSONDecoder().decode(CredentialDocument.self, from: Data(bytes)))?.version != 1 {
            throw CredentialError("\(source): the answer lacks \"Version\": 1")
        }
        return credentials
    }

    private static func output(
        of command: String, _ environment: [String: String], _ source: String, _ timeout: Duration
    ) async throws(CredentialError) -> [UInt8] {
        let (process, output): (SpawnedProcess, FileDescriptor)
        do throws(Errno) {
            (process, output) = try SpawnedProcess.piping(
                "/bin/sh", arguments: ["sh", "-c", command], environment: environment)
        } catch {
            throw CredentialError("\(source) cannot be started: \(error.reason)")
        }
        defer { output.release() }
        let queue = BlockingQueue("credential-process")
        let read = await queue.run { readToEnd(output.rawValue, until: .now + timeout) }
        let bytes: [UInt8]? = try? read.get()
        guard let bytes, let status = try? await process.exitStatus(within: .seconds(2)) else {
            process.killAll()
            _ = await queue.run { process.wait() }
            if case .failure(let error) = read { throw CredentialError("\(source) \(error.text)") }
            throw CredentialError("\(source) closed its output but did not exit")
        }
        guard status == 0 else {
            throw CredentialError("\(source) failed (exit \(status)): run it manually to see why")
        }
        return bytes
    }

    /// Reads to the end of the output, which is bounded in size and time.
    private static func readToEnd(
        _ file: CInt, until end: ContinuousClock.Instant
    ) -> Result<[UInt8], CredentialError> {
        var bytes: [UInt8] = []
        while true {
            let left = (end - ContinuousClock.now) / .milliseconds(1)
            guard left > 0 else { return .failure(CredentialError("timed out")) }
            var ready = pollfd(fd: file, events: Int16(POLLIN), revents: 0)
            guard poll(&ready, 1, CInt(min(left, 1_000)) + 1) > 0 else { continue }
            guard let piece = try? FileDescriptor(rawValue: file).readSome(upTo: 16 << 10), !piece.isEmpty else {
                return .success(bytes)
            }
            bytes += piece
            if bytes.count > CredentialContext.byteCount {
                return .failure(CredentialError("prints more than \(CredentialContext.byteCount) bytes"))
            }
        }
    }
}
