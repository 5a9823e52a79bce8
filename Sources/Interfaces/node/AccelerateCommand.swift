// `node accelerate COMMAND…`: runs a command with the `tesseract` launcher first in its PATH.

import ArgumentParser
import ClusterModel
import Glibc
import NodeSupport
import OCRClient
import Operations
import Results
import SystemPackage
import SystemSupport

struct AccelerateCommand: AsyncParsableCommand {
    private static let name: String = "accelerate"

    static let configuration = CommandConfiguration(
        commandName: name, abstract: "Run a command so that the tesseract processes it starts use the fast engine.",
        discussion: """
            The installed tesseract keeps its arguments, output, messages and exit statuses. Where the fast engine \
            is not verified, it runs unmodified. Exits with the command's status, or with 127 if the command is not \
            found and 126 if it cannot be run.

            Example: node accelerate ocrmypdf --deskew scan.pdf searchable.pdf
            """)

    @Flag(help: "Print the directory that a service can put first in its PATH instead.") var printDirectory = false
    @Argument(parsing: .captureForPassthrough, help: "The command and its arguments.") var command: [String] = []

    /// Replaces this process if its arguments are `accelerate [--] COMMAND…`. Before the parser, which would take the
    /// command's `--help` for its own and change bytes that are not UTF-8, and on the main thread, whose signal mask the
    /// command inherits.
    static func runIfCalled(with arguments: [String]) {
        guard arguments.count > 2, arguments[1] == name else { return }
        let first: Int = arguments[2] == "--" ? 3 : 2
        guard first < arguments.count, first == 3 || !arguments[2].hasPrefix("-"),
            let program = CommandLine.unsafeArgv[first]
        else { return }
        do throws(OperationError) {
            // PATH may not be UTF-8 either.
            let path: [CChar]? = getenv("PATH").map { Array(UnsafeBufferPointer(start: $0, count: strlen($0))) }
            let start: String = try Accelerator().prepended(to: path == nil ? nil : "")
            // The launcher alone would make the command believe that Tesseract is installed.
            if Accelerator.findsTesseract(in: getenv("PATH").map { String(cString: $0) }) {
                setenv("PATH", start.utf8CString.dropLast() + (path ?? []) + [0], 1)
            } else {
                Output.show(.warning("tesseract is not in PATH; accelerate only speeds up an installed Tesseract"))
            }
        } catch {
            Output.message("warning: tesseract will run unmodified: \(error.message)\n  hint: \(error.hint)")
        }
        execvp(program, CommandLine.unsafeArgv + first)
        let failure: Errno = .latest
        Output.failure(
            OperationError(
                "cannot run \(HumanText.printable(arguments[first])): \(failure.reason)",
                hint: "check its name, its permissions and PATH"))
        Glibc.exit(failure == .noSuchFileOrDirectory ? 127 : 126)
    }

    func validate() throws {
        guard let word = command.first(where: { $0 != "--" }) else {
            if printDirectory { return }
            throw ValidationError("Missing the command to run.")
        }
        // The parser leaves these to a command that passes its arguments on.
        if ["-h", "--help"].contains(word) { throw CleanExit.helpRequest(self) }
        if word == "--version" { throw CleanExit.message(NodeFacts.version) }
        throw ValidationError(
            word.hasPrefix("-") ? "Unknown option '\(word)'" : "--print-directory runs no command; leave one out.")
    }

    func run() async throws { Output.resultLine(try Accelerator().directory) }
}
