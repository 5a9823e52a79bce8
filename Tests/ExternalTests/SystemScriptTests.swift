// Suites in other languages that need more than `make test` installs.

import TestHarness
import Testing

@Suite(.systemTier, .waits) struct SystemScriptTests {
    @Test(arguments: try APIModules.names(of: .models))
    func `downloaded models`(module: String) throws { try APIModules.run(module) }

    @Test(arguments: try APIModules.names(of: .acceleratedPrograms))
    func `accelerate with all formats and real clients`(module: String) throws {
        try APIModules.runWithAccelerator(module)
    }

    @Test func `deployment files`() throws {
        try ExternalSuite.unittest(ExternalSuite.python("moto"), in: "Tests/Deployment")
    }

    @Test func `the portable archive, with only busybox`() throws {
        try ExternalSuite.run(APIModules.python, "scripts/test-package-portable.py", "busybox", Checkout.node)
    }

    @Test func `the commands in the manual`() throws { try ExternalSuite.run("scripts/test-docs.py", Checkout.node) }

    @Test(.runsAlone, .longTier)
    func `another package uses the client library`() throws {
        try ExternalSuite.run("scripts/test-client-example.sh", Checkout.node)
    }

    @Test func `the benchmark harness`() throws { try ExternalSuite.unittest("python3", in: "Benchmarks/tests") }

    @Test(.computes) func `the kernels with each compiler, and on arm64`() throws {
        // The shapes of the networks repeat after 30.
        try ExternalSuite.run("scripts/test-kernels.sh", Tier.isLong ? "200" : "30")
    }

    @Test func `the model of a fleet`() throws { try ExternalSuite.unittest(APIModules.python, in: "Tests/Fleet") }

    @Test func `a fleet agrees with its model`() throws {
        // Losing nodes takes two minutes, and has its own test.
        try ExternalSuite.run(
            APIModules.python, "scripts/test-fleet.py", "--node", Checkout.node, "model", "--seeds",
            Tier.isLong ? "1-3" : "1-1", "--jobs",
            "1", "--without", "lose-nodes")
    }

    @Test(.longTier)
    func `a fleet that loses most of its machines agrees with its model`() throws {
        // The deleted sources cannot be listed again, so the loss of their jobs has to be reported.
        let plan = """
            nodes=3 replicas=1; add a/1.png o; add a/2.png o; add a/3.png o; add a/4.png o; add a/5.png o; \
            add a/6.png o; submit a/; work; delete a/1.png; delete a/2.png; delete a/3.png; delete a/4.png; lose-nodes
            """
        try ExternalSuite.run(
            APIModules.python, "scripts/test-fleet.py", "--node", Checkout.node, "model", "--replay", plan)
    }

    /// The whole matrix keeps all cores busy for hours, which would starve the workers of other tests.
    @Test(Tier.isLong ? Lane.exclusive : .waiting)
    func `no fault of the store leads to a false success`() throws {
        try ExternalSuite.run(
            APIModules.python, "scripts/test-fleet.py", "--node", Checkout.node, "matrix", "--jobs", "12",
            Tier.isLong ? "--cases=*" : "--slice=5")
    }

    @Test(.runsAlone, arguments: Tier.isLong ? ["growth", "scale-in"] : ["scale-in"])
    func `a fleet`(scenario: String) throws {
        try ExternalSuite.run("scripts/test-fleet.py", "--node", Checkout.node, scenario)
    }
}
