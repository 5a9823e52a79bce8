// A `PageThreshold` in the requests that select pages.

import ClusterModel

/// A request whose `belowConfidence` may mean the estimated accuracy.
package protocol PageSelectingRequest {
    var belowConfidence: Float { get set }
    var byAccuracy: Bool { get set }
}

extension PageSelectingRequest {
    /// The pages that it selects.
    package var threshold: PageThreshold {
        get { PageThreshold(belowConfidence, isAccuracy: byAccuracy) }
        set { (belowConfidence, byAccuracy) = (newValue.limit, newValue.isAccuracy) }
    }
}

extension Ocr_V1_JobsRequest: PageSelectingRequest {}
extension Ocr_V1_RedoRequest: PageSelectingRequest {}
extension Ocr_V1_PeerListRequest: PageSelectingRequest {}
extension Ocr_V1_PeerExportRequest: PageSelectingRequest {}
