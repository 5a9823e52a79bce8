// What a node is started with: cluster.conf, the environment and the flags, already merged and checked.

import ClusterModel
import ObjectStorage
import Readers
import WorkerPool

package struct NodeOptions: Sendable {
    package var dataDirectory: String
    package var name: String
    package var clusterName = "ocr"
    package var layout = ShardLayout.standard
    /// `executable` and `slotCount` included.
    package var workers: WorkerPoolConfiguration
    package var maximumFailures: UInt32 = 3
    package var maximumInterruptions = UInt32(Limits.interruptionCount)
    package var backoffBase: Duration = .seconds(1)
    /// How long an origin may deliver no files before its jobs fail.
    package var sourcePatience = Duration.seconds(7 * 86_400)
    package var backoffCeiling: Duration = .seconds(60)
    /// Time that running jobs have when the node is asked to stop.
    package var stopDeadline: Duration = .seconds(30)
    /// How long all work must have been complete before the node exits by itself; nil: it never does.
    package var exitWhenIdle: Duration?
    /// With `exitWhenIdle`: how long a cluster without any batch waits for one; nil waits forever.
    package var waitForWork: Duration?
    /// With `exitWhenIdle`: how long work may make no progress before the nodes leave it to its sinks; nil waits forever.
    package var exitWhenStalled: Duration?
    /// Empty if it depends on the quality level.
    package var defaultLanguage: String = ""
    package var defaultProfile = Profile.standard
    /// "HOST[:PORT]": nodes through which the cluster is found.
    package var seeds: [String] = []
    /// "ADDR:PORT" to listen at; nil takes 127.0.0.1:7400 without a key and 0.0.0.0:7400 with one.
    package var listen: String?
    /// "ADDR:PORT" that other nodes are told, where it differs.
    package var advertise: String?
    /// Failure domain; empty when there is none.
    package var zone = ""
    /// Dollars that this machine costs an hour; 0 where it costs nothing, or nobody has said.
    package var costPerHour = 0.0
    /// The file with the cluster's key; nil looks in the data directory.
    package var keyFile: String?
    package var membership = MembershipConfiguration()
    /// Started by `node join`: ends when no seed has answered for so long; nil tries for ever.
    package var joinTimeout: Duration?
    package var isJoining = false
    /// The file that the log is appended to; nil writes to stderr, or to `node.log` in the data directory for a node in
    /// the background.
    package var logFile: String?
    /// Copies wanted of each record.
    package var replicas = 3
    /// Memory for images that were fetched from other nodes and wait for their slots.
    package var prefetchBytes = 256 << 20
    /// Object stores and web servers; as they are reached without a configuration, unsigned.
    package var stores = RemoteStores(
        StoreClient(), addressing: S3Addressing(), credentials: StaticCredentials(nil))
    /// Disk space for copies of other nodes' files.
    package var spoolBytes = 20 << 30
    /// The cloud that announces this machine's end; nil listens to nobody.
    package var cloud: CloudSettings?
    /// Whether an image that was recognised before gets the result of then.
    package var reusesResults = true
    /// Whether results are taken into the full-text index as they come, and not when somebody searches.
    package var indexesResults = true
    /// The fallback OCR engines for low-confidence pages, and how their endpoints are reached.
    package var readers: [ReaderDefinition] = []
    package var readerConditions = EndpointConditions()
    /// The URL of the dashboard; nil where none is served.
    package var webAddress: String?

    package init(dataDirectory: String, name: String, workers: WorkerPoolConfiguration) {
        self.dataDirectory = dataDirectory
        self.name = name
        self.workers = workers
        self.workers.adaptedModels = dataDirectory + "/adapted-models"
    }
}
