// Whether a worker is confined, and what of that the running kernel enforces.

import Glibc
import SystemSupport

/// Whether workers enter the sandbox (docs/operating/security.md#the-sandbox).
package enum SandboxPolicy: UInt8, Codable, Hashable, Sendable {
    /// No resource limits are lost, but a worker may do what the node's user may do. To be said loudly.
    case off = 0
    /// No capabilities, no_new_privs, Landlock and seccomp, as far as the kernel has them.
    case enforced = 1
}

/// Directories that a worker may read besides its models: what poppler looks for when a PDF does not bring its own fonts.
/// None holds a secret; all are opened only for such a page.
package enum SandboxFonts {
    package static let directories: [String] = system + ["fonts", "poppler"].compactMap(Installation.current.carried)

    private static let system: [String] = [
        // Fonts of the system, fontconfig's rules for choosing among them, and its index of them.
        "/usr/share/fonts", "/usr/local/share/fonts", "/etc/fonts", "/usr/share/fontconfig", "/var/cache/fontconfig",
        // Character maps of Chinese, Japanese and Korean fonts (poppler-data).
        "/usr/share/poppler",
    ]
}

/// What is in force in one worker, as it reports itself once it is ready.
package struct SandboxReport: Codable, Hashable, Sendable {
    package var policy: SandboxPolicy
    /// ABI of Landlock, 0 where it is not in force.
    package var landlockABI: Int = 0
    package var seccomp: Bool = false
    package var noNewPrivileges: Bool = false
    package var noCapabilities: Bool = false
    /// errno of what was refused, 0 where nothing was.
    package var landlockError: Int = 0
    package var seccompError: Int = 0

    /// Whether everything that the sandbox consists of is in force.
    package var isComplete: Bool { landlockABI > 0 && seccomp && noNewPrivileges && noCapabilities }

    /// One line for people: "seccomp, landlock 7, no_new_privs", or what is missing.
    package var text: String {
        if policy == .off { return "off" }
        let parts = [
            seccomp ? "seccomp" : "no seccomp (errno \(seccompError))",
            landlockABI > 0 ? "landlock \(landlockABI)" : "no landlock (errno \(landlockError))",
            noNewPrivileges ? "no_new_privs" : "privileges may rise",
            noCapabilities ? "no capabilities" : "capabilities kept",
        ]
        return parts.joined(separator: ", ")
    }

    /// Advice for the operator on how to enable the missing parts of the sandbox. Empty if it is complete.
    package var fix: String {
        if isComplete { return "" }
        if policy == .off { return "remove sandbox = \"off\" from the configuration" }
        switch (seccomp ? 0 : seccompError, landlockABI > 0 ? 0 : landlockError) {
        case (0, Int(EOPNOTSUPP)): return "Landlock is turned off in this kernel: add it to lsm= of its command line"
        case (0, Int(ENOSYS)):
            return "Landlock needs Linux 5.13 or later, and in a container Docker 23+ or containerd 1.6+"
        case (0, 0): return "start the node without privileges that it cannot drop"
        default:
            return "the container forbids it: use Docker 23+, containerd 1.6+, or a seccomp profile with the "
                + "calls seccomp, landlock_create_ruleset, landlock_add_rule and landlock_restrict_self"
        }
    }
}
