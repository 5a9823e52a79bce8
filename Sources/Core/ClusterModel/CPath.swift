// Passes a path, which this project keeps as raw bytes, to a C function that expects a NUL-terminated string.

package enum CPath {
    /// Calls `body` with the path as the system's functions take it; the pointer holds only for that call.
    package static func with<Result>(_ path: [UInt8], _ body: (UnsafePointer<CChar>) -> Result) -> Result {
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: path.count + 1) { buffer in
            buffer.initializeElement(at: buffer.initialize(fromContentsOf: path), to: 0)
            // It has at least the terminator, and so a base.
            return buffer.withMemoryRebound(to: CChar.self) { body($0.baseAddress!) }
        }
    }
}
