// Words that do not belong into the sources, and files that grew too long.

import TestHarness
import Testing

@Suite(.computes) struct WordTests {
    /// A forbidden word and what to do instead.
    private static let forbidden: [(word: String, instead: String)] = [
        ("fatalError(", "return an error, or use precondition for our own mistakes"),
        ("try!", "handle the error"),
        ("as!", "use as? and handle nil"),
        ("TODO", "do it, or open an issue"),
        ("FIXME", "fix it, or open an issue"),
        ("Task.sleep", "wait for the event itself"),
        ("usleep", "wait for the event itself"),
        ("Date(timeIntervalSinceNow", "the wall clock can be set back; use ContinuousClock and MonotonicCondition"),
        (".wait(timeout: .now()", "a semaphore waits by the wall clock; use MonotonicCondition"),
    ]

    /// Where a forbidden word is right, and why. An entry without its word is an error: the list only shrinks by itself.
    private static let allowed: [(path: String, word: String, reason: String)] = [
        (
            "Sources/Recognition/Readers/ResponseCache.swift", "Date(timeIntervalSinceNow",
            "compared with the times of files"
        ),
        ("Sources/Data/ResultDatabases/TextIndex.swift", "Task.sleep", "a wait for a file lock cannot be cancelled"),
        ("Sources/Platform/SystemSupport/SpawnedProcess.swift", "Task.sleep", "polls for the end of a child"),
        ("Sources/Interfaces/node/Commands/StatusCommand.swift", "Task.sleep", "rate of the refreshed screen"),
        ("Sources/Node/NodeCluster/AddressWatch.swift", "Task.sleep", "rate of polls of the network interfaces"),
        ("Sources/Node/NodeCluster/SeedCheck.swift", "Task.sleep", "rate of calls while a seed is not reached"),
        (
            "Sources/Node/NodeCluster/PreviousIdentity.swift", "Task.sleep",
            "rate of questions while others take a node that has ended for alive"
        ),
        ("Sources/Node/NodeCluster/Gossip/SeedNames.swift", "Task.sleep", "rate of looks at the names of seeds"),
        ("Sources/Node/NodeCluster/Gossip/RegistryVisitor.swift", "Task.sleep", "rate of visits to a seed registry"),
        (
            "Sources/Node/NodeServices/Departure/IdleExit.swift", "Task.sleep",
            "rate of checks whether the cluster is idle"
        ),
        ("Sources/Node/NodeServices/Admin/AdminService+Shutdown.swift", "Task.sleep", "rate of checks of the sinks"),
        ("Sources/Interfaces/Backups/BackupOperation.swift", "Task.sleep", "polls an unsettled batch"),
        ("Sources/Interfaces/node/IdleCommand.swift", "Task.sleep", "pause before a failed command is run again"),
        ("Sources/Interfaces/OCRClient/Connection/RemoteServer.swift", "Task.sleep", "a stalled request has no event"),
        ("Sources/Node/NodeServices/Models/ClusterModels.swift", "Task.sleep", "rate of checks of the model files"),
        ("Sources/Node/NodeEngine/Sources/SpoolSweeper.swift", "Task.sleep", "rate of sweeps"),
        ("Sources/Node/NodeRuntime/Node.swift", "Task.sleep", "gives open streams a bounded time to end"),
        ("Sources/Node/NodeServices/Admin/AdminService+Watches.swift", "Task.sleep", "polls a watch on any node"),
        ("Sources/Node/NodeServices/Questions/ClusterQuestions+Watches.swift", "Task.sleep", "polls scans on any node"),
        ("Sources/Node/NodeServices/Submissions/Admissions+Orders.swift", "Task.sleep", "polls work on any node"),
        ("Sources/Node/NodeServices/Submissions/SubmissionIntake.swift", "Task.sleep", "an idle client has no event"),
        ("Sources/Node/NodeServices/Admin/AdminService+Drain.swift", "Task.sleep", "rate of the progress messages"),
        (
            "Sources/Node/NodeServices/Answers/NodeAnswers+Sample.swift", "Task.sleep",
            "rate of the signs of life for another node that waits for a recognition"
        ),
        ("Sources/Node/NodeServices/Departure/DrainControl.swift", "Task.sleep", "rate of offers of files"),
        (
            "Sources/Node/NodeCluster/Peers/PeerSender.swift", "Task.sleep",
            "pause before what a busy peer did not take is sent again"
        ),
        (
            "Sources/Node/NodeServices/Watches/WatchSupervisor.swift", "Task.sleep",
            "rate of looks at the catalogue and the members"
        ),
        (
            "Sources/Node/NodeServices/Watches/PrefixRunner.swift", "Task.sleep",
            "pause between looks at a store, which tells nothing by itself"
        ),
        (
            "Sources/Node/NodeEngine/Readers/FallbackEngines.swift", "Task.sleep",
            "gives pages that are being read a bounded time to end"
        ),
        ("Sources/Node/NodeEngine/SnapshotWaiters.swift", "Task.sleep", "bounds the wait for a snapshot"),
        (
            "Sources/Node/NodeServices/Sinks/SinkKeeper.swift", "Task.sleep",
            "rate of checks for batches that have finished"
        ),
        (
            "Sources/Node/NodeServices/Submissions/Admissions+Listing.swift", "Task.sleep",
            "rate of progress messages"
        ),
        ("Sources/Node/NodeServices/Submissions/PrefixListing.swift", "Task.sleep", "pause before a listing resumes"),
        (
            "Sources/Node/NodeServices/Submissions/RepairRun.swift", "Task.sleep",
            "pause between passes and between surveys"
        ),
        ("Sources/Node/NodeServices/Sinks/SinkWriter+PDFs.swift", "Task.sleep", "rate of searches for owed PDFs"),
        (
            "Sources/Node/NodeServices/Sinks/SinkWriter.swift", "Task.sleep",
            "rate of looks at what is not in a sink yet"
        ),
        (
            "Sources/Interfaces/Operations/Submit/WatchOperation.swift", "Task.sleep",
            "rate of questions for the first look"
        ),
        (
            "Sources/Node/NodeServices/Questions/ClusterQuestions+Wait.swift", "Task.sleep",
            "rate of the progress messages"
        ),
        (
            "Sources/Node/NodeServices/Questions/ClusterSurvey+Completeness.swift", "Task.sleep",
            "pause while nodes compare their inventories, before they are asked again"
        ),
        (
            "Sources/Interfaces/Dashboard/Serving/OverviewFeed.swift", "Task.sleep",
            "rate of looks at the cluster for open pages"
        ),
        (
            "Sources/Interfaces/Dashboard/Serving/Delivery.swift", "Task.sleep",
            "bounds how long a reader may take nothing"
        ),
        (
            "Sources/Interfaces/Operations/Run/RunObstacle.swift", "Task.sleep",
            "rate of questions for what keeps sources waiting"
        ),
        ("Sources/Interfaces/Dashboard/Serving/DashboardServer.swift", "Task.sleep", "bounds the end of open requests"),
        ("Sources/Interfaces/NodeWeb/API/API+Jobs.swift", "Task.sleep", "polls the nodes that hold a job"),
        ("Sources/Interfaces/NodeWeb/WebhookSender.swift", "Task.sleep", "polls batches"),
        ("Sources/Interfaces/OCRClient/Submit/FileUploader.swift", "Task.sleep", "backs off from a busy node"),
        ("Sources/Interfaces/OCRClient/Connection/NodeTransport.swift", "Task.sleep", "rate of heartbeats"),
        ("Sources/Interfaces/Operations/Wait/BatchState.swift", "Task.sleep", "bounds a long poll"),
        ("Sources/Network/CloudMetadata/NoticeWatch.swift", "Task.sleep", "rate of looks at the metadata service"),
        (
            "Sources/Network/CloudMetadata/BufferedExchange.swift", "Task.sleep",
            "bounds a request from its start to its last byte"
        ),
        ("Sources/Network/ObjectStorage/HTTP/RetryPolicy.swift", "Task.sleep", "pause before a store is asked again"),
    ]

    @Test func `forbidden words stand only where the list allows them`() throws {
        for file in try SourceTree.sources() {
            for (word, instead) in Self.forbidden {
                // Notes stand in comments, code does not.
                let lines = word == "TODO" || word == "FIXME" ? file.lines : file.code
                let found = file.mentions(word) ? lines.indices.filter { lines[$0].contains(word) } : []
                if let entry = Self.allowed.first(where: { $0.path == file.path && $0.word == word }) {
                    #expect(!found.isEmpty, "\(entry.path) has no \(word) any more: remove it from the list")
                } else {
                    for line in found { Issue.record("\(file.path):\(line + 1): \(word); \(instead)") }
                }
            }
        }
    }

    @Test(arguments: ["@unchecked Sendable", "nonisolated(unsafe)"])
    func `what switches a check of the compiler off says why in a comment above it`(word: String) throws {
        for file in try SourceTree.sources() where file.mentions(word) {
            for (number, line) in file.code.enumerated() where line.contains(word) {
                let above = file.lines[max(0, number - 12)...number]
                #expect(
                    above.contains { $0.contains(word) && $0.contains("//") },
                    "\(file.path):\(number + 1): \(word) without a comment that names it and says why it is right")
            }
        }
    }

    @Test func `no source file is longer than 600 lines`() throws {
        let tests = try ["Tests", "Benchmarks"].flatMap { try SourceTree.files(in: $0, suffixes: [".swift"]) }
        for file in try SourceTree.sources() + tests {
            #expect(file.lines.count <= 601, "\(file.path) has \(file.lines.count - 1) lines: it holds two concerns")
        }
    }
}
