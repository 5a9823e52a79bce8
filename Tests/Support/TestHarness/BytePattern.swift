// Contents for files and responses.

/// Bytes that reveal a wrong offset. Different seeds give different contents.
package func pattern(_ count: Int, seed: UInt8 = 1) -> [UInt8] {
    // The sequence repeats after 65,536 bytes, and copying is much faster in an unoptimised build.
    var bytes = (0..<min(count, 1 << 16)).map { UInt8(truncatingIfNeeded: $0 &* 31 &+ $0 >> 8) &+ seed }
    while bytes.count < count { bytes += bytes.prefix(count - bytes.count) }
    return bytes
}
