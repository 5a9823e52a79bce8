// Single Zstandard frames in memory.

internal import CCompression

package enum Zstandard {
    /// Empty when there is no memory for it.
    package static func pack(_ bytes: [UInt8]) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: zstandard_bound(bytes.count)) { buffer, count in
            count = zstandard_pack(bytes, bytes.count, buffer.baseAddress, buffer.count)
        }
    }

    /// Nil for a damaged frame, and for one whose size is not among `sizes`.
    package static func unpack(_ packed: [UInt8], sizes: ClosedRange<Int>) -> [UInt8]? {
        let size = Int(zstandard_declared_size(packed, packed.count))
        guard sizes.contains(size) else { return nil }
        var bytes = [UInt8](repeating: 0, count: size)
        return zstandard_unpack(packed, packed.count, &bytes, size) == 0 ? bytes : nil
    }
}
