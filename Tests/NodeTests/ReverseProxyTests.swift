// The manual's nginx configuration, with a real nginx in front of a node that requires tokens.

import Foundation
import Glibc
import TestHarness
import Testing

@Suite(.serialized, .waits, .systemTier)
struct ReverseProxyTests {
    private static let token = String(repeating: "o", count: 43)
    private static let scan: String = TestPaths.repository + "/Tests/Fixtures/images/eng_simple.gif"
    private static let scanWord: String = "Lighthouse"

    /// A node, and an nginx that ends with this value.
    private final class Site {
        let node: RunningNode
        let address: String
        private let nginx = Process()

        /// - Parameter location: a block for a node at the default address.
        init(_ location: String, path: String = "") throws {
            let (port, front) = (try LoopbackPort.free(), try LoopbackPort.free())
            node = try RunningNode(
                flags: ["--http", "\(port)"], prepare: { try Self.configure($0, sources: "http://127.0.0.1:\(front)") })
            address = "http://127.0.0.1:\(front)\(path)"
            let folders: [String] = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map {
                "\($0)_temp_path \($0);"
            }
            try """
            daemon off; master_process off; pid nginx.pid; events {}
            http {
                access_log access.log; \(folders.joined(separator: " "))
                server { listen 127.0.0.1:\(front); \(location.replacing("127.0.0.1:7480", with: "127.0.0.1:\(port)")) }
            }
            """.write(toFile: node.directory + "/nginx.conf", atomically: true, encoding: .utf8)
            let program: String? = [TestPaths.repository + "/.build/nginx/usr/sbin/nginx", "/usr/sbin/nginx"]
                .first(where: FileManager.default.isExecutableFile)
            nginx.executableURL = URL(filePath: try #require(program, "run scripts/install-packages.sh test-system"))
            nginx.arguments = ["-p", node.directory, "-c", "nginx.conf", "-e", "error.log"]
            try nginx.run()
            try waitUntil("nginx answers", log: text(of: "error.log")) {
                !nginx.isRunning || curl("/readyz").exitCode == 0
            }
            try #require(nginx.isRunning, "\(text(of: "error.log"))")
        }

        deinit {
            guard nginx.isRunning else { return }
            kill(nginx.processIdentifier, SIGKILL)
            nginx.waitUntilExit()
        }

        /// Requires tokens, and lets callers name URLs of the proxy itself.
        private static func configure(_ data: String, sources: String) throws {
            try "read \(String(repeating: "r", count: 43))\noperator \(token)\n".write(
                toFile: data + "/tokens", atomically: true, encoding: .utf8)
            let settings: String = "[http]\ntoken_file = \"\(data)/tokens\"\n[api]\nsources = [\"\(sources)\"]\n"
            try (settings + RunningNode.fullPriority).write(
                toFile: data + "/../test.conf", atomically: true, encoding: .utf8)
        }

        func text(of name: String) -> String {
            (try? String(contentsOfFile: node.directory + "/" + name, encoding: .utf8)) ?? ""
        }

        func curl(_ path: String, _ flags: String...) -> CommandResult {
            CommandResult.run(
                ["-sS", "--fail-with-body", "--noproxy", "*", "--oauth2-bearer", token, address + path] + flags,
                program: "/usr/bin/curl", files: node.directory)
        }

        func remote(_ words: String...) -> CommandResult {
            CommandResult.run(words + ["--server", address], environment: ["NODE_TOKEN": token], files: node.directory)
        }

        /// A scan far above the megabyte that nginx takes by default.
        func largeScan() throws -> String {
            let path: String = node.directory + "/large.gif"
            try (Data(contentsOf: URL(filePath: scan)) + Data(count: 20 << 20)).write(to: URL(filePath: path))
            return path
        }
    }

    /// The lines of the manual's blocks: the whole one, and the beginning for a sub-path.
    private static func documented() throws -> (root: [Substring], subPath: [Substring]) {
        let manual = try String(contentsOfFile: TestPaths.repository + "/docs/guides/dashboard.md", encoding: .utf8)
        let blocks: [[Substring]] = manual.matches(of: #/```nginx\n([^`]*)```/#).map {
            $0.output.1.split(separator: "\n")
        }
        try #require(blocks.count == 2)
        return (blocks[0], blocks[1])
    }

    @Test(arguments: Tier.isLong ? ["", "/ocr"] : ["/ocr"])
    func `large uploads, remote runs and the dashboard work behind the documented block`(path: String) throws {
        let (root, subPath) = try Self.documented()
        let site = try Site((path.isEmpty ? root : subPath + root.dropFirst(2)).joined(separator: "\n"), path: path)
        let large: String = try site.largeScan()
        let text: CommandResult = site.curl("/v1/ocr", "--data-binary", "@" + large)
        #expect(text.output.contains(Self.scanWord), "\(text.output) \(text.errors)")
        // Under a path, nginx decodes a URL and encodes it again.
        let batch: String = "a%20%3F%25%C3%BC"
        #expect(site.curl("/v1/jobs?batch=\(batch)", "-F", "file=@" + large).exitCode == 0)
        try site.node.wait("the batch") {
            let state: CommandResult = site.curl("/v1/batches/\(batch)?wait=30")
            try #require(state.exitCode == 0, "\(state.output)")
            return state.json["state"] as? String == "succeeded"
        }
        let run: CommandResult = site.remote("run", large)
        #expect(run.exitCode == 0 && run.output.contains(Self.scanWord), "\(run.errors)")

        try useDashboard(of: site, path: path)
        let requests: [Substring] = site.text(of: "access.log").matches(of: #/"[A-Z]+ (\S+) HTTP/#).map(\.output.1)
        #expect(requests.contains(path + "/api/events") && requests.contains(path + "/assets/style.css"))
        #expect(requests.filter { !$0.hasPrefix(path + "/") && $0 != "/favicon.ico" }.isEmpty)
    }

    /// Signs in, uploads, searches, opens every page, and changes something.
    private func useDashboard(of site: Site, path: String) throws {
        let browser = try Browser()
        func follow(_ selector: String) throws {
            let element: String = "document.querySelector(\(Browser.quoted(selector)))"
            try browser.wait(selector, element + " !== null")
            let target = try #require(try browser.value(element + ".href") as? String)
            try #require(target.hasPrefix(site.address + "/"))
            _ = try browser.value("window.isOld = true; \(element).click()")
            try browser.wait(target, "!window.isOld && document.querySelector('main > :not(p)') !== null")
            let strays: String = "[...document.links].filter((a) => !a.href.startsWith('\(site.address)/')).length"
            #expect(try browser.value(strays) as? Int == 0, "\(target)")
        }
        try browser.open(site.address + "/upload?batch=dropped")
        try browser.wait("the form", "location.search.includes('visit') && document.forms[0]?.token !== undefined")
        _ = try browser.value("document.forms[0].token.value = '\(Self.token)'; document.forms[0].submit()")
        try browser.wait("the upload page", "document.querySelector('.drop') !== null")
        let scan: String = try Data(contentsOf: URL(filePath: Self.scan)).base64EncodedString()
        _ = try browser.value(
            """
            const dataTransfer = new DataTransfer();
            const bytes = Uint8Array.from(atob("\(scan)"), (letter) => letter.charCodeAt(0));
            dataTransfer.items.add(new File([bytes, new Uint8Array(2 << 20)], "dropped.gif"));
            document.dispatchEvent(new DragEvent("drop", { dataTransfer, cancelable: true }))
            """)
        try follow(".uploads a")
        #expect(site.remote("wait", "--batch", "dropped").exitCode == 0)
        _ = try browser.value("document.forms[0].q.value = '\(Self.scanWord)'; document.forms[0].submit()")
        try browser.wait("a thumbnail", "location.search.includes('q=') && document.images[0]?.naturalWidth > 0")
        try follow("main a:has(img)")
        try browser.wait("the scan", "document.images[0]?.naturalWidth > 240")
        for page in ["./files", "./review", "./nodes"] {
            try follow("nav a[href='\(page)']")
            #expect(
                try browser.value("document.querySelector('nav [aria-current]').getAttribute('href')") as? String
                    == page)
        }
        try follow("td a")
        try browser.click("Pause")
        try browser.wait(
            "the change", "[...document.querySelectorAll('button')].some((each) => each.innerText === 'Resume')")
        try follow("#cluster")
        try browser.wait("a live update", "document.querySelector('.share')?.innerText.startsWith('100') === true")
        #expect(try browser.value("document.styleSheets[0].cssRules.length") as? Int ?? 0 > 0)
        try follow("nav a[href='./nodes']")
        #expect(browser.complaints.isEmpty, "\(browser.complaints)")
        #expect(try browser.cookiePaths() == [path.isEmpty ? "/" : path])
    }

    @Test func `a submission that outgrows the buffers of sockets passes the documented block`() throws {
        let site = try Site(try Self.documented().root.joined(separator: "\n"))
        #expect(site.remote("pause").exitCode == 0)
        let list: String = site.node.directory + "/list"
        let sources: [String] = (0..<10_000).map { "\(site.address)/\(String(repeating: "x", count: 900))/\($0).png" }
        try (["source"] + sources).joined(separator: "\n").write(toFile: list, atomically: true, encoding: .utf8)
        let submitted: CommandResult = site.remote("submit", "--manifest", list, "--json")
        #expect(submitted.json["new"] as? Int == 10_000, "\(submitted.errors)")
    }

    @Test(arguments: ["proxy_request_buffering", "client_max_body_size"])
    func `a remote run names the directive that a block lacks`(directive: String) throws {
        let site = try Site(try Self.documented().root.filter { !$0.contains(directive) }.joined(separator: "\n"))
        let run: CommandResult = site.remote("run", try site.largeScan())
        #expect(run.exitCode != 0 && run.errors.contains(directive), "\(run.errors)")
    }
}
