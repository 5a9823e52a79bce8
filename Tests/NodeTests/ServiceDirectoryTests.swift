// Which data directory a command means that names none.

import ClusterModel
import Glibc
@testable import Operations
import Testing

@testable import node

@Suite struct ServiceDirectoryTests {
    private static let service = "/var/lib/ocr"

    private func chosen(_ directory: String, where folders: Set<String>) -> String {
        String(
            decoding: DataDirectories.orService(Array(directory.utf8)) { folders.contains($0) }, as: UTF8.self)
    }

    @Test func `the node of the service is meant where there is no other`() {
        #expect(chosen("./node-data", where: [Self.service]) == Self.service)
        #expect(chosen("./node-data", where: [Self.service, "./node-data"]) == "./node-data")
        #expect(chosen("./node-data", where: []) == "./node-data")
    }

    @Test func `what a configuration names is meant, there or not`() {
        #expect(chosen("/srv/ocr", where: [Self.service]) == "/srv/ocr")
    }

    @Test func `a service that does not run is looked at, and no other node started`() {
        #expect(NodeClient.unreachable(Self.service, ENOENT).hint.contains("systemctl status ocr-node"))
        #expect(NodeClient.unreachable("/srv/ocr", ENOENT).hint.contains("node start"))
    }
}
