// Which data directory a command means that names none.

import ClusterModel
import Glibc
@testable import Operations
import OCRClient
import TestHarness
import Testing

@testable import node

@Suite(.computes) struct ServiceDirectoryTests {
    private static let service = "/var/lib/ocr"

    private func chosen(
        _ configured: String, flag: String? = nil, variable: String? = nil, where folders: Set<String>
    ) -> String {
        let directory = DataDirectories.locate(
            flag: flag.map { Array($0.utf8) }, variable: variable.map { Array($0.utf8) }, configured: { configured },
            isFolder: folders.contains)
        return String(decoding: directory, as: UTF8.self)
    }

    @Test func `the flag overrides the environment, which overrides the file, and neither means the service`() {
        #expect(chosen("file", flag: "./node-data", variable: "named", where: [Self.service]) == "./node-data")
        #expect(chosen("file", variable: "./node-data", where: [Self.service]) == "./node-data")
        #expect(chosen("file", variable: "", where: []) == "file")
    }

    @Test func `only its own user, or root without systemd, starts a node in the service's directory`() {
        func hint(_ caller: SystemService.Caller, isManaged: Bool = true, isRunning: Bool = false) -> String? {
            SystemService(user: 1, group: 1, isManaged: isManaged, caller: caller)
                .refusalToStart(isRunning: isRunning)?.hint
        }
        #expect(hint(.owner) == nil && hint(.root, isManaged: false) == nil)
        #expect(hint(.root)?.contains("systemctl start") == true && hint(.other)?.contains("sudo") == true)
        #expect(hint(.root, isManaged: false, isRunning: true)?.contains("restart the service") == true)
    }

    @Test func `the node of the service is meant where there is no other`() {
        #expect(chosen("./node-data", where: [Self.service]) == Self.service)
        #expect(chosen("./node-data", where: [Self.service, "./node-data"]) == "./node-data")
        #expect(chosen("./node-data", where: []) == "./node-data")
    }

    @Test func `what a configuration names is meant, there or not`() {
        #expect(chosen("/srv/ocr", where: [Self.service]) == "/srv/ocr")
    }

    @Test func `a service that does not run is inspected, and no other node started`() {
        #expect(NodeClient.unreachable(Self.service, ENOENT).hint.contains("systemctl status ocr-node"))
        #expect(NodeClient.unreachable("/srv/ocr", ENOENT).hint.contains("node start"))
    }
}
