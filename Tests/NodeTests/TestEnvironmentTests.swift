import NodeObservation
import TestHarness
import Testing

@Suite(.computes) struct TestEnvironmentTests {
    @Test func `nodes under test inherit neither AWS nor node settings`() {
        let own = [
            "PATH": "/bin", "AWS_PROFILE": "production", "NODE_DATA_DIR": "/var/lib/ocr", "NODE_CLOUD_PROVIDER": "ec2",
        ]
        #expect(
            TestEnvironment.isolated(own) == ["PATH": "/bin", "NODE_CLOUD_PROVIDER": "none", "NODE_QUALITY": "plain"])
    }
}
