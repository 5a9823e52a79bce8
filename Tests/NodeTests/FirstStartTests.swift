// Mistakes of the first hour: each is named, and leaves nothing that misleads the next command.

import Foundation
import TestHarness
import Testing

@Suite(.waits) struct FirstStartTests {
    @Test(arguments: [[], ["--detach"]]) func `a start that fails leaves no data directory`(_ flags: [String]) throws {
        let cluster = try RunningCluster()
        let taken = try cluster.address(of: try cluster.add("a"))
        let directory = cluster.directory + "/node-data"
        let result = CommandResult.run(
            ["join", taken, "--listen", taken, "--key", cluster.key, "--data-dir", directory] + flags,
            files: cluster.directory)
        #expect(result.exitCode == 1 && !result.errors.contains("node.log"), "\(result.errors)")
        #expect(!FileManager.default.fileExists(atPath: directory))
    }

    @Test func `a node without the cluster key is not told to join, and resume names a pause of the cluster`() throws {
        let node = try RunningNode(workers: 1, flags: ["--listen", "127.0.0.1:0"])
        let joined = node.command("join", "127.0.0.1:1")
        #expect(joined.exitCode == 78 && joined.errors.contains("without the cluster key"), "\(joined.errors)")
        node.command("pause", "--cluster")
        #expect(node.command("resume").errors.contains("resume --cluster"))
        #expect(node.command("batch", "ls", "--json").output == "{\"batches\":[]}\n")
    }

    @Test func `doctor does not write the keyring`() throws {
        let cluster = try RunningCluster()
        let node = try cluster.add("a")
        let ring = node.dataDirectory + "/cluster.keys"
        let before = FileManager.default.contents(atPath: ring)
        let key = node.dataDirectory + "/cluster.key"
        try FileManager.default.moveItem(atPath: try cluster.makeKey("newer.key"), toPath: key)
        node.command("doctor")
        #expect(FileManager.default.contents(atPath: ring) == before)
    }
}
