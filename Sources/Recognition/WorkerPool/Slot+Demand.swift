// What a slot puts off until a job needs it: the optional codecs and, in a pool that starts on demand, its first worker
// (docs/internals/workers.md#lifecycle).

import ClusterModel
import Glibc
import Synchronization

extension Slot {
    /// Waits until the slot has a job or is stopped, or the gate opens.
    func awaitDemand(_ gate: WakeSignal) {
        shared.withLock { $0.statistics.state = .idle }
        while shared.withLock({ $0.queue.isEmpty && $0.stopDeadline == nil }) {
            let ready: [CInt] = Descriptor.readable([wake.descriptor, gate.descriptor], within: nil)
            wake.clear()
            if ready.contains(gate.descriptor) { return }
        }
    }
}

extension OpenedSource {
    /// Whether the file has the format of an optional codec, or is an archive and may contain such a file.
    var mayNeedOptionalCodecs: Bool {
        guard answer == nil else { return false }
        return withUnsafeTemporaryAllocation(byteCount: ImageFormat.sniffByteCount, alignment: 1) { head in
            let count: Int = pread(descriptor, head.baseAddress, head.count, 0)
            guard count >= 0 else { return errno != EISDIR && errno != ESPIPE }
            switch ImageFormat.sniff(UnsafeRawBufferPointer(rebasing: head[..<count])) {
            case .jpegXL, .heic, .avif, .djvu, .zip, .tar, .gzip: return true
            case .png, .jpeg, .tiff, .gif, .bmp, .pnm, .webp, .jpeg2000, .pdf, nil: return false
            }
        }
    }
}
