import Foundation
import NodeObservation
import Synchronization

extension NodeObserver {
    /// Blocks this test thread until it has what `node status --json` prints; empty when no node answers.
    func statusNow() -> [String: Any] {
        let answer = Mutex<String?>(nil)
        let isThere = DispatchSemaphore(value: 0)
        Task {
            let text = await status()
            answer.withLock { $0 = text }
            isThere.signal()
        }
        isThere.wait()
        let text = answer.withLock { $0 } ?? ""
        return (try? JSONSerialization.jsonObject(with: Data(text.utf8))) as? [String: Any] ?? [:]
    }
}
