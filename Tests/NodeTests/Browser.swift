// Chromium without a window, as a person would use it: opens pages, looks at them, points and presses keys.
//
// It is driven by its own protocol (JSON messages, each with a zero byte behind it) over two sockets that it inherits, so that
// nothing listens anywhere. It finds no other host than this machine.

import Foundation
import Glibc
import Testing

struct BrowserFailure: Error, CustomStringConvertible {
    let description: String
}

final class Browser {
    /// Errors of scripts, and what the policy of a page has refused.
    private(set) var complaints: [String] = []

    private let process: pid_t
    /// Where it reads, and where it answers.
    private let commands: CInt
    private let answers: CInt
    private let directory: String
    private var session: String?
    private var lastNumber = 0
    private var received: [UInt8] = []

    /// For an answer, however busy the machine is.
    private static let timeoutMilliseconds: CInt = 120_000

    /// Throws where there is no Chromium: pages that nobody has opened are not tested.
    init() throws {
        let locations = ["/usr/bin/chromium", "/usr/bin/chromium-browser", "/usr/lib/chromium/chromium"]
        guard let program = locations.first(where: { access($0, X_OK) == 0 }) else {
            throw BrowserFailure(
                description: "Chromium is not installed. `scripts/install-packages.sh test-system` installs it, "
                    + "or: apt-get install chromium")
        }
        directory = NSTemporaryDirectory() + "browser-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        let (theirInput, ourInput) = try Self.sockets()
        let (theirOutput, ourOutput) = try Self.sockets()
        defer { for socket in [theirInput, theirOutput] { close(socket) } }
        (commands, answers) = (ourInput, ourOutput)
        var words = [
            program, "--headless=new", "--remote-debugging-pipe", "--user-data-dir=" + directory, "--no-first-run",
            "--disable-gpu", "--disable-dev-shm-usage", "--disable-background-networking", "--disable-component-update",
            "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",
        ]
        // Its sandbox does not work for root, whom containers run tests as.
        if getuid() == 0 { words.append("--no-sandbox") }
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        // The numbers that it expects.
        posix_spawn_file_actions_adddup2(&actions, theirInput, 3)
        posix_spawn_file_actions_adddup2(&actions, theirOutput, 4)
        posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, directory + "/log", O_WRONLY | O_CREAT, 0o600)
        var arguments = (words + ["about:blank"]).map { strdup($0) } + [nil]
        defer { for argument in arguments { free(argument) } }
        var started: pid_t = 0
        let status = posix_spawn(&started, program, &actions, nil, &arguments, environ)
        guard status == 0 else { throw BrowserFailure(description: "\(program): \(String(cString: strerror(status)))") }
        process = started
        let target = try #require(try call("Target.createTarget", ["url": "about:blank"])["targetId"])
        session = try call("Target.attachToTarget", ["targetId": target, "flatten": true])["sessionId"] as? String
        for domain in ["Page", "Runtime", "Log"] { _ = try call(domain + ".enable") }
    }

    deinit {
        close(commands)
        close(answers)
        kill(process, SIGKILL)
        var status: CInt = 0
        waitpid(process, &status, 0)
        try? FileManager.default.removeItem(atPath: directory)
    }

    /// A pair with numbers that are not those which a child expects.
    private static func sockets() throws -> (theirs: CInt, ours: CInt) {
        var pair: [CInt] = [-1, -1]
        guard socketpair(AF_UNIX, CInt(SOCK_STREAM.rawValue), 0, &pair) == 0 else {
            throw BrowserFailure(description: "no sockets")
        }
        let moved = pair.map { fcntl($0, F_DUPFD_CLOEXEC, 10) }
        for socket in pair { close(socket) }
        return (moved[0], moved[1])
    }

    // MARK: What a person does

    func open(_ address: String) throws {
        let answer = try call("Page.navigate", ["url": address])
        if let error = answer["errorText"] { throw BrowserFailure(description: "\(address): \(error)") }
    }

    /// Moves the pointer to the middle of the first element that a selector finds.
    func point(at selector: String) throws {
        let location = try #require(
            try value(
                "(e => { const r = e.getBoundingClientRect(); return [r.x + r.width / 2, r.y + r.height / 2] })"
                    + "(document.querySelector(\(Self.quoted(selector))))") as? [Double])
        _ = try call("Input.dispatchMouseEvent", ["type": "mouseMoved", "x": location[0], "y": location[1]])
    }

    /// - Parameter key: a letter, or the name of another key: "ArrowRight".
    func press(_ key: String) throws {
        let letter = key.count == 1 ? key : ""
        for (type, text) in [(letter.isEmpty ? "rawKeyDown" : "keyDown", letter), ("keyUp", "")] {
            _ = try call("Input.dispatchKeyEvent", ["type": type, "key": key, "text": text])
        }
    }

    // MARK: What a person sees

    /// What an expression gives on the page: null, a boolean, a number, a text, an array or a dictionary.
    func value(_ expression: String) throws -> Any? {
        let answer = try call(
            "Runtime.evaluate", ["expression": expression, "returnByValue": true, "awaitPromise": true])
        if let error = answer["exceptionDetails"] { throw BrowserFailure(description: "\(expression): \(error)") }
        return (answer["result"] as? [String: Any])?["value"]
    }

    /// Polls until an expression is true, on this page or the one that it leads to.
    func wait(_ what: String, seconds: Double = 120, _ expression: String) throws {
        let end = Date(timeIntervalSinceNow: seconds)
        // While a page gives way to another one there is none to ask.
        while (try? value(expression)) as? Bool != true {
            guard Date() < end else {
                let text = (try? value("document.body.innerText")) as? String ?? ""
                throw BrowserFailure(description: "\(what): not within \(seconds) s\n\(text)\n\(complaints)")
            }
            poll(nil, 0, 50)
        }
    }

    /// The paths below which the browser sends the cookies of this page, those that scripts cannot read included.
    func cookiePaths() throws -> [String] {
        (try call("Network.getCookies")["cookies"] as? [[String: Any]] ?? []).compactMap { $0["path"] as? String }
    }

    /// Keeps pictures of the page, light, dark and as on a telephone, where `OCR_SCREENSHOTS` names a folder: for people who look
    /// at them.
    func keepPictures(_ name: String) throws {
        guard let folder = ProcessInfo.processInfo.environment["OCR_SCREENSHOTS"] else { return }
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        for (kind, width, height, scheme) in [
            ("light", 1_280, 800, "light"), ("dark", 1_280, 800, "dark"), ("small", 390, 844, "light"),
        ] {
            _ = try call(
                "Emulation.setDeviceMetricsOverride",
                ["width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 500])
            _ = try call(
                "Emulation.setEmulatedMedia", ["features": [["name": "prefers-color-scheme", "value": scheme]]])
            let picture = try call("Page.captureScreenshot", ["format": "png"])["data"] as? String
            try #require(picture.flatMap { Data(base64Encoded: $0) })
                .write(to: URL(fileURLWithPath: "\(folder)/\(name)-\(kind).png"))
        }
        _ = try call("Emulation.clearDeviceMetricsOverride")
        _ = try call("Emulation.setEmulatedMedia", ["features": [[String: String]]()])
    }

    /// A text as JavaScript writes it.
    static func quoted(_ text: String) -> String {
        String(decoding: (try? JSONEncoder().encode(text)) ?? Data(), as: UTF8.self)
    }

    // MARK: Protocol

    private func call(_ method: String, _ parameters: [String: Any] = [:]) throws -> [String: Any] {
        lastNumber += 1
        var message: [String: Any] = ["id": lastNumber, "method": method, "params": parameters]
        if let session { message["sessionId"] = session }
        let bytes = Array(try JSONSerialization.data(withJSONObject: message)) + [0]
        var sent = 0
        while sent < bytes.count {
            let count = bytes[sent...].withUnsafeBytes { send(commands, $0.baseAddress, $0.count, CInt(MSG_NOSIGNAL)) }
            guard count > 0 else { throw BrowserFailure(description: "\(method): Chromium has ended\n\(log)") }
            sent += count
        }
        while true {
            let answer = try receive(method)
            guard answer["id"] as? Int == lastNumber else {
                note(answer)
                continue
            }
            if let error = answer["error"] { throw BrowserFailure(description: "\(method): \(error)") }
            return answer["result"] as? [String: Any] ?? [:]
        }
    }

    private func receive(_ method: String) throws -> [String: Any] {
        var piece = [UInt8](repeating: 0, count: 1 << 16)
        while true {
            if let end = received.firstIndex(of: 0) {
                defer { received.removeSubrange(...end) }
                return try JSONSerialization.jsonObject(with: Data(received[..<end])) as? [String: Any] ?? [:]
            }
            var waiting = pollfd(fd: answers, events: Int16(POLLIN), revents: 0)
            let count = poll(&waiting, 1, Self.timeoutMilliseconds) > 0 ? read(answers, &piece, piece.count) : 0
            guard count > 0 else { throw BrowserFailure(description: "\(method): no response from Chromium\n\(log)") }
            received += piece[..<count]
        }
    }

    private func note(_ event: [String: Any]) {
        let details = event["params"] as? [String: Any] ?? [:]
        switch event["method"] as? String {
        case "Runtime.exceptionThrown": complaints.append("\(details)")
        case "Log.entryAdded":
            let entry = details["entry"] as? [String: Any]
            if entry?["source"] as? String == "security" { complaints.append("\(entry?["text"] ?? "")") }
        default: break
        }
    }

    private var log: String { (try? String(contentsOfFile: directory + "/log", encoding: .utf8)) ?? "" }
}
