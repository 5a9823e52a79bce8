// How a node's state is named for people and for alerts.

import Wire

extension Ocr_V1_NodeStatus {
    /// `state`, except that a node which was stopped on purpose is "stopped" and not "dead".
    package var shownState: String { stopped ? "stopped" : state }
}
