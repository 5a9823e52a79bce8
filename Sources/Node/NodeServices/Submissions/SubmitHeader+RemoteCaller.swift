// Submissions of callers outside the cluster, whose paths mean nothing on any node.

import ClusterModel
import FoundationEssentials
import ImageSources
import NodeEngine
import Wire

extension Ocr_V1_SubmitHeader {
    /// Whether its paths name uploads, and its URLs may redirect only where the configuration allows.
    var isFromRemoteCaller: Bool { recipe.origin == Data(NodeID.remoteCaller.bits.bytes) }

    /// Whether it comes from the HTTP API, and not from `--server`, and its recipe has every source of the request.
    var isWholeAPIRequest: Bool { isFromRemoteCaller && sender.isEmpty && sources.count == recipe.sources.count }

    /// The source of the first file of a request to `POST /v1/jobs`; nil for any other submission.
    var firstUpload: Data? {
        guard isFromRemoteCaller, let first = sources.first, first.starts(with: Uploads.scheme.utf8) else {
            return nil
        }
        return Data(first.dropFirst(Uploads.scheme.utf8.count))
    }

}
