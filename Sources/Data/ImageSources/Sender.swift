// Tells the machines apart that upload files, because they may have different files under one path.

internal import ClusterModel
import Crypto
internal import SystemSupport

package enum Sender {
    private static let byteCount: Int = 8

    /// This machine. Clones share a machine ID, and strangers may share a host name, so it is a hash of both.
    package static let current: String = {
        let names: [UInt8] = ["/etc/machine-id", "/proc/sys/kernel/hostname"].flatMap {
            (try? Files.read($0, upTo: Limits.originByteCount)) ?? []
        }
        return HexText.text(SHA256.hash(data: names).prefix(byteCount))
    }()

    /// A sender that a client has stated, cut to the length of one; nil if it has stated none.
    package static func stated(_ text: String) -> String? {
        text.isEmpty ? nil : String(decoding: text.utf8.prefix(2 * byteCount), as: UTF8.self)
    }
}
