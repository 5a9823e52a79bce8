// What a slot puts off until a job needs it: the optional codecs and, in a pool that starts on demand, its first worker
// (docs/internals/workers.md#lifecycle).

import CWorkerSandbox
import ClusterModel
import Glibc
import Synchronization

/// Opens when a worker of the pool fails to start. Every slot then tries, so that a machine on which none can start is found
/// out at once, and not slot by slot.
final class StartGate: Sendable {
    /// Readable from then on.
    fileprivate let descriptor: CInt = worker_wake_descriptor()

    init() { precondition(descriptor >= 0, "no descriptors left for a worker pool") }

    deinit { close(descriptor) }

    func open() {
        var one: UInt64 = 1
        _ = write(descriptor, &one, 8)
    }
}

extension Slot {
    /// Waits until the slot has a job or is stopped, or the gate opens.
    func awaitDemand(_ gate: StartGate) {
        shared.withLock { $0.statistics.state = .idle }
        var waits: [pollfd] = [wake, gate.descriptor].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        while waits[1].revents == 0, shared.withLock({ $0.queue.isEmpty && $0.stopDeadline == nil }) {
            poll(&waits, nfds_t(waits.count), -1)
            clearWake()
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
