// Where the `tesseract` launcher with the fast engine is (docs/guides/accelerate.md).

import ClusterModel
import Glibc
import SystemPackage
import SystemSupport

/// The directory that makes `tesseract` use the fast engine when it comes first in PATH.
package struct Accelerator: Sendable {
    package let directory: String

    /// What `execvp` searches when PATH is not set.
    private static let defaultPath: String = "/bin:/usr/bin"

    /// Finds it in an installation, or beside the binary of a build.
    package init(_ installation: Installation = .current) throws(OperationError) {
        let installed: String = FilePath(installation.prefix).appending("lib/ocr-cluster/accelerate").string
        let built: String = FilePath(installation.program).removingLastComponent().appending("accelerate").string
        guard let found = [built, installed].first(where: Self.hasCommand) else {
            throw OperationError(
                "\(installed)/tesseract is missing", hint: "reinstall the package; in a checkout, run `make build`")
        }
        guard !found.contains(":") else {
            throw OperationError(
                "\(found) cannot be put in PATH, because it contains a colon", hint: "move the installation")
        }
        directory = found
    }

    /// The launcher.
    package var command: String { directory + "/tesseract" }

    /// A value of PATH with this directory first.
    package func prepended(to path: String?) -> String { directory + ":" + (path ?? Self.defaultPath) }

    /// Whether a value of PATH leads to a `tesseract`. True if that is unknown, because the value was not UTF-8.
    package static func findsTesseract(in path: String?) -> Bool {
        (path ?? defaultPath).split(separator: ":", omittingEmptySubsequences: false).contains {
            $0.contains("\u{FFFD}") || hasCommand($0.isEmpty ? "." : String($0))
        }
    }

    /// Whether a directory has a `tesseract` that can be run.
    private static func hasCommand(_ directory: String) -> Bool { access(directory + "/tesseract", X_OK) == 0 }
}
