// Swift Testing unwinds the stack at every `throw`, in case the error fails a test. Tests of decoders throw hundreds of
// thousands of times, and the console never shows these backtraces.

import Glibc

enum ThrowBacktraces {
    /// Removes Swift Testing's hooks from the runtime, if it has them. They are installed when the run starts.
    static func disable() { _ = once }

    private static let once: Void = {
        for hook in ["_swift_willThrow", "_swift_willThrowTypedImpl"] {
            dlsym(nil, hook)?.storeBytes(of: 0, as: UInt.self)
        }
    }()
}
