// What a worker process runs: the recogniser, which the pool knows only by this protocol.

import ClusterModel
import CWorkerSandbox

/// Turns the bytes of an image into an encoded result. Lives in a worker process, one for its whole life; called from its
/// only thread.
package protocol WorkerRecogniser {
    /// Recognises one job. Tells `request.progress` when each page begins, before its decoding.
    ///
    /// - Parameter image: the whole file, within `request.limits.maximumBytes`, not empty; valid during the call only.
    /// - Returns: the encoded result, at most `Limits.resultByteCount`, and its digest.
    mutating func recognise(image: UnsafeRawBufferPointer, request: WorkerRequest) throws(Failure) -> StoredResult

    /// Whose functions recognise.
    var engine: EngineReport { get }

    /// Language sets that are loaded now, for affinity.
    var loadedLanguages: [String] { get }

    /// The record of the self-test that the fast functions have passed at this worker's start; nil if none has.
    var passedSelfTest: String? { get }
}

extension WorkerRecogniser {
    package var passedSelfTest: String? { nil }
}

/// Tells the node that a page begins: its deadline and processor time restart.
package struct PageProgress: Hashable, Sendable {
    let socket: CInt
    let cpuLimitSeconds: UInt32

    /// Tells nobody: for recognition outside of a worker.
    package static let none = PageProgress(socket: -1, cpuLimitSeconds: 0)

    /// Tells the node that the file has so many pages, that the first part of them is recognised, and that the others
    /// are to be jobs of their own. Before the first page, of a job that covers the whole file.
    package func counted(_ pageCount: Int) {
        if pageCount > 0 { send(.pageCount(UInt32(clamping: pageCount))) }
    }

    /// Gives the node a page as PNG or JPEG, for a fallback engine.
    package func picture(of page: Int, _ bytes: [UInt8]) {
        if page > 0, bytes.count <= Limits.pagePictureByteCount { send(.picture(UInt32(clamping: page), bytes)) }
    }

    /// Passes on the next bytes of a PDF.
    package func document(_ bytes: UnsafeRawBufferPointer) {
        for start in stride(from: 0, to: bytes.count, by: Int(Frame.largeByteCount)) {
            send(.document(Array(bytes[start...].prefix(Int(Frame.largeByteCount)))))
        }
    }

    /// Tells the node that the fast functions read the job differently from the library's own.
    package func engineDiffers(_ detail: String) { send(.engineDiffers(detail)) }

    /// - Parameter page: counted from 1, greater at every call of one job.
    package func pageStarted(_ page: Int) {
        guard page > 0 else { return }
        if cpuLimitSeconds > 0 { _ = worker_limit_cpu_from_now(UInt64(cpuLimitSeconds)) }
        send(.page(UInt32(clamping: page)))
    }

    /// Should the node be gone, the answer's write or the parent-death signal ends the process.
    private func send(_ frame: Frame) { if socket >= 0 { _ = Descriptor.writeAll(frame.encoded, to: socket) } }
}
