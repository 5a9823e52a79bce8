// The web page of running nodes in a real browser.

import ClusterModel
import Foundation
import Glibc
import TestHarness
import Testing

@Suite(.serialized, .waits, .systemTier)
struct BrowserTests {
    private static let samples = TestPaths.repository + "/Samples"

    private static func start() throws -> (node: RunningNode, browser: Browser, site: String) {
        let port = try LoopbackPort.free()
        return (try RunningNode(workers: 1, flags: ["--http", "\(port)"]), try Browser(), "http://127.0.0.1:\(port)")
    }

    @Test func `the overview moves while work is done, and continues after the node was restarted`() throws {
        let (node, browser, site) = try Self.start()
        try browser.open(site)
        try browser.wait("an empty cluster", "document.body.innerText.includes('No jobs yet')")
        // A page that was loaded again would not know it.
        _ = try browser.value("window.isSame = true")
        #expect(node.command("submit", Self.samples, "--batch", "b").exitCode == 0)
        try browser.wait("the end", "document.querySelector('.share').innerText.startsWith('100')")
        try browser.keepPictures("overview")

        node.kill(SIGKILL)
        try browser.wait("the absence", "!document.getElementById('notice').hidden")
        try node.start()
        try browser.wait("the return", "document.getElementById('notice').hidden")
        #expect(try browser.value("window.isSame") as? Bool == true)

        try browser.open(site + "/nodes")
        try browser.wait("the nodes", "document.querySelectorAll('td a').length === 1")
        try browser.keepPictures("nodes")
        _ = try browser.value("document.querySelector('td a').click()")
        try browser.wait("the node", "document.querySelector('dl')?.innerText.includes('tesseract')")
        try browser.keepPictures("node")
        #expect(browser.complaints.isEmpty, "\(browser.complaints)")
    }

    @Test func `a browser without a token is asked for one, and then shows the page that it was to show`() throws {
        let directory = NSTemporaryDirectory() + "tokens-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let tokens = ["read", "operator"].map { _ in
            (0..<4).map { _ in String(UInt64.random(in: (1 << 60) ..< .max), radix: 16) }.joined()
        }
        try "read \(tokens[0])\noperator \(tokens[1])\n".write(
            toFile: directory + "/tokens", atomically: true, encoding: .utf8)
        let port = try LoopbackPort.free()
        let node = try RunningNode(
            workers: 1, configuration: "[http]\ntoken_file = \"\(directory)/tokens\"\n", flags: ["--http", "\(port)"])
        let (browser, site) = (try Browser(), "http://127.0.0.1:\(port)")

        func enter(_ token: String) throws {
            _ = try browser.value("document.querySelector('[name=token]').value = '\(token)'")
            _ = try browser.value("document.querySelector('form button').click()")
        }
        try browser.open(site + "/nodes")
        try browser.wait("the form", "location.search !== '' && document.querySelector('[name=token]') !== null")
        try browser.keepPictures("token")
        try enter("nonsense")
        try browser.wait("the complaint", "document.querySelector('.complaint')?.hidden === false")
        try enter(tokens[0])
        try browser.wait("the nodes", "document.querySelectorAll('td a').length === 1")
        #expect(try browser.value("location.pathname + location.search") as? String == "/nodes")
        // To read is not to change.
        _ = try browser.value("document.querySelector('td a').click()")
        try browser.wait("the node", "document.querySelector('dl') !== null")
        #expect(try browser.value("document.querySelectorAll('main button').length") as? Int == 0)
        try browser.open(site + "/?token=" + tokens[1])
        try browser.wait("the overview", "document.querySelector('.share') !== null")
        try browser.open(site + "/nodes")
        try browser.wait("the nodes again", "document.querySelectorAll('td a').length === 1")
        _ = try browser.value("document.querySelector('td a').click()")
        try browser.wait("the operator's buttons", "document.querySelectorAll('main button').length > 1")
        #expect(!node.status().isEmpty && browser.complaints.isEmpty, "\(browser.complaints)")
    }

    @Test func `any node of a cluster shows all of them, and the one that died`() throws {
        let port = try LoopbackPort.free()
        let cluster = try RunningCluster()
        for name in ["a", "b"] { try cluster.add(name) }
        try cluster.add("c", flags: ["--http", "\(port)"])
        let browser = try Browser()
        try browser.open("http://127.0.0.1:\(port)")
        try browser.wait("three nodes", "document.querySelectorAll('.state.alive').length === 3")
        #expect(cluster.nodes[0].command("submit", Self.samples, "--batch", "s").exitCode == 0)
        try browser.wait("the end", "document.querySelector('.share').innerText.startsWith('100')")
        cluster.nodes[1].kill(SIGKILL)
        try browser.wait("the death", "document.querySelector('.state.dead')?.innerText.trim() === 'b'")
        #expect(browser.complaints.isEmpty, "\(browser.complaints)")
    }

    @Test func `a failed job is tried again from its batch, and its name stays text`() throws {
        let (node, browser, site) = try Self.start()
        let name = #"<img src=x onerror="window.isHurt=true">&amp;'.png"#
        let broken = node.directory + "/" + name
        try Data([0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A] + Array(repeating: 7, count: 99)).write(
            to: URL(fileURLWithPath: broken))
        #expect(node.command("submit", broken, "--batch", "b").exitCode == 0)
        #expect(node.command("wait").exitCode == 1)
        func epoch() -> Int? { node.command("jobs", "--json").lines.first?["epoch"] as? Int }
        let before = try #require(epoch())

        try browser.open(site + "/batch?name=b")
        try browser.wait("the reason", "document.querySelector('.reason') !== null")
        _ = try browser.value("document.querySelector('.reason summary').click()")
        try browser.keepPictures("batch")
        let shown = "document.querySelector('.reason a').innerText.endsWith(\(Browser.quoted(name)))"
        #expect(try browser.value(shown) as? Bool == true)
        #expect(try browser.value("document.images.length + (window.isHurt ? 1 : 0)") as? Int == 0)
        _ = try browser.value("document.querySelector('.reason button').click()")
        try browser.wait(
            "the answer", "document.getElementById('notice').innerText.startsWith('Requeued 1 job')")
        #expect(try #require(epoch()) > before)

        #expect(node.command("wait").exitCode == 1)
        try browser.open(site + "/batch?name=b")
        try browser.wait("the reason", "document.querySelector('.reason') !== null")
        _ = try browser.value("document.querySelector('.reason summary').click()")
        try browser.click("Dismiss 1")
        try browser.wait("the mark", "/^Download as.*1 dismissed/s.test(document.querySelector('.exports').innerText)")

        #expect(node.command("pause").exitCode == 0 && node.command("submit", broken, "--batch", "next").exitCode == 0)
        try browser.open(site)
        try browser.wait("the new batch alone", "document.querySelector('.share')?.innerText.startsWith('0.0')")
        #expect(browser.complaints.isEmpty, "\(browser.complaints)")
    }

    @Test func `names are text on every page, and a phrase is marked although its scan is gone`() throws {
        let (node, browser, site) = try Self.start()
        let name = "<img src=x onerror=\"window.isHurt=true\">'&amp;"
        let file = node.directory + "/" + name + "\u{202E}\n.png"
        try FileManager.default.copyItem(atPath: Self.samples + "/eng_letter.png", toPath: file)
        #expect(node.command("submit", file, "--batch", name).exitCode == 0)
        #expect(node.command("wait").exitCode == 0)
        let job = try #require(node.command("jobs", "--json").lines.first?["job"] as? String)
        let batch = try #require(name.addingPercentEncoding(withAllowedCharacters: .alphanumerics))
        let text = try #require(node.rows(name).first?["text"] as? String)
        let words = text.split(whereSeparator: \.isWhitespace)
        func isPlain(_ word: Substring) -> Bool { word.count > 3 && word.allSatisfy { $0.isASCII && $0.isLetter } }
        let start = try #require(words.indices.dropLast().first { isPlain(words[$0]) && isPlain(words[$0 + 1]) })
        let phrase = words[start...start + 1].joined(separator: " ")
        try FileManager.default.removeItem(atPath: file)
        let search = "/search?q=%22\(phrase.replacing(" ", with: "%20"))%22"

        for address in ["/", "/batch?name=\(batch)", "/review?below=100&batch=\(batch)", "/page?job=\(job)", search] {
            try browser.open(site + address)
            try browser.wait(address, "document.querySelector('main').innerText.includes('<img src=x onerror=')")
            let hurt =
                "window.isHurt === true || [...document.images].some((image) => !image.closest('.sheet, .strip, .thumbnail'))"
            #expect(try browser.value(hurt) as? Bool == false, "\(address)")
            #expect(try browser.value("document.body.innerText.includes('\\u202e')") as? Bool == false, "\(address)")
        }
        _ = try browser.value("document.querySelector('.hits a').click()")
        try browser.wait("the page", "document.querySelector('.sheet') !== null")
        try browser.wait("both words", "document.querySelectorAll('.sheet .hit').length >= 2")
        #expect(try browser.value("document.querySelector('span.here').textContent") as? String == String(words[start]))
        #expect(browser.complaints.isEmpty, "\(browser.complaints)")
    }

    @Test func `a hit opens its page with the word marked where it stands, however the scan lay`() async throws {
        let (node, browser, site) = try Self.start()
        let file = Self.samples + "/eng_letter.png"
        #expect(node.command("submit", file, "--batch", "b", "--outputs", "text,words").exitCode == 0)
        #expect(node.command("wait").exitCode == 0)
        let job = try #require(node.command("jobs", "--json").lines.first?["job"] as? String)
        let port = try #require(site.split(separator: ":").last.flatMap { UInt16($0) })
        let page = try await WebPageTests.json(port, "/api/page?job=\(job)")
        let words = try #require(page["words"] as? [[String: Any]])
        let texts = words.compactMap { $0["text"] as? String }
        // One that is there once, and is no part of another one.
        let wanted = try #require(
            texts.indices.filter { index in
                texts[index].allSatisfy { $0.isASCII && $0.isLetter }
                    && texts.count { $0.localizedCaseInsensitiveContains(texts[index]) } == 1
            }.max { texts[$0].count < texts[$1].count })

        try browser.open(site + "/search?q=\(texts[wanted])")
        try browser.wait("the hit", "document.querySelector('.hits a') !== null")
        try browser.keepPictures("search")
        _ = try browser.value("document.querySelector('.hits a').click()")
        try browser.wait("the image", "document.querySelector('.sheet img')?.naturalWidth > 0")
        func expectMark(at index: Int) throws {
            let box = try #require(words[index]["box"] as? [Double])
            let marked = try #require(
                try browser.value(
                    """
                    (() => {
                      const [mark, image] = [".sheet mark", ".sheet img"]
                        .map((name) => document.querySelector(name).getBoundingClientRect());
                      const scale = document.querySelector(".sheet img").naturalWidth / image.width;
                      return [mark.left - image.left, mark.top - image.top, mark.right - image.left, mark.bottom - image.top]
                        .map((side) => side * scale);
                    })()
                    """) as? [Double])
            for (side, expected) in zip(marked, box) { #expect(abs(side - expected) < 3, "\(marked) for \(box)") }
        }
        try expectMark(at: wanted)
        try browser.keepPictures("page")
        // Pointing at another word of the text marks that one.
        let other = try #require(texts.indices.dropLast().first { $0 != wanted && texts[$0].count > 3 })
        _ = try browser.value("document.querySelector('[data-word=\"\(other)\"]').scrollIntoView({ block: 'center' })")
        try browser.point(at: "[data-word=\"\(other)\"]")
        try expectMark(at: other)
        // So do the arrow keys, from there on, and screen readers say the word.
        _ = try browser.value("document.querySelector('.words').focus()")
        try browser.press("ArrowRight")
        try expectMark(at: other + 1)
        let said = "document.querySelector('.words').getAttribute('aria-valuetext')"
        #expect((try browser.value(said) as? String)?.hasPrefix(texts[other + 1] + ", ") == true)

        // A reader's text has none of Tesseract's low-confidence marks, and a word that only the reader found is marked in it.
        _ = try browser.value(
            """
            (async () => {
              const answer = await (await fetch("/api/page" + location.search)).json();
              const { present } = await import(new URL("page.js", document.querySelector("script").src));
              localStorage.setItem("unsure-below", "100");
              present(document.querySelector("main"), { ...answer, reader: "m", text: "Mended " + answer.text }, ["mended"], false);
              return true;
            })()
            """)
        #expect(try browser.value("document.querySelector('.here').textContent") as? String == "Mended")
        #expect(try browser.value("document.querySelectorAll('.unsure').length") as? Int == 0)
        #expect(try browser.value("document.body.innerText.includes('read by m')") as? Bool == true)

        // A scan that lay on its side, and skewed, is shown as its words were read.
        let lying = node.directory + "/lying.png"
        try Self.lyingSample(from: browser).write(to: URL(fileURLWithPath: lying))
        let options = ["--outputs", "text,words", "--rotate-pages", "--deskew"]
        #expect(node.command(["submit", lying, "--batch", "lying"] + options).exitCode == 0)
        #expect(node.command("wait").exitCode == 0)
        let turned = try #require(node.rows("lying").first)
        #expect(turned["rotation"] as? Int == 270)
        #expect(abs(try #require(turned["skew"] as? Double) + 4) < 0.5)
        try browser.open(site + "/page?job=\(try #require(turned["job"] as? String))")
        try browser.wait("the turned image", "document.querySelector('[alt$=\"lying.png\"]')?.naturalWidth > 0")
        let ink = try #require(try browser.value(Self.inkOfPage) as? [Int])
        #expect(ink[0] > 10_000 && ink[1] < ink[0] / 100, "\(ink[1]) of \(ink[0]) pixels of ink are beside the words")
        try browser.keepPictures("page-turned")
        #expect(browser.complaints.isEmpty, "\(browser.complaints)")
    }

    /// A PNG of a page that lies on its side and is skewed by 4°.
    private static func lyingSample(from browser: Browser) throws -> Data {
        let onItsSide = TestPaths.repository + "/Tests/Fixtures/images/eng_sideways.png"
        let file = try Data(contentsOf: URL(fileURLWithPath: onItsSide)).base64EncodedString()
        let picture =
            try browser.value(
                """
                (async () => {
                  const bytes = Uint8Array.from(atob("\(file)"), (letter) => letter.charCodeAt(0));
                  const image = await createImageBitmap(new Blob([bytes]));
                  const canvas = document.createElement("canvas");
                  [canvas.width, canvas.height] = [image.width + 60, image.height + 60];
                  const context = canvas.getContext("2d");
                  context.fillStyle = "white";
                  context.fillRect(0, 0, canvas.width, canvas.height);
                  context.translate(canvas.width / 2, canvas.height / 2);
                  context.rotate((4 * Math.PI) / 180);
                  context.drawImage(image, -image.width / 2, -image.height / 2);
                  return canvas.toDataURL("image/png").split(",")[1];
                })()
                """) as? String
        return try #require(picture.flatMap { Data(base64Encoded: $0) })
    }

    /// Dark pixels of the image as the open page shows it, and those of them that are in no box of a word.
    private static let inkOfPage = """
        (async () => {
          const { words, width, height } = await (await fetch("/api/page" + location.search)).json();
          const image = document.querySelector(".sheet img");
          const [sheet, style] = [image.parentElement.getBoundingClientRect(), getComputedStyle(image)];
          const [left, top, across, down] = [style.left, style.top, style.width, style.height].map(parseFloat);
          const context = new OffscreenCanvas(width, height).getContext("2d");
          context.fillStyle = "white";
          context.fillRect(0, 0, width, height);
          context.setTransform(new DOMMatrix().scale(width / sheet.width, height / sheet.height)
            .translate(left + across / 2, top + down / 2).multiply(new DOMMatrix(style.transform)));
          context.drawImage(image, -across / 2, -down / 2, across, down);
          context.resetTransform();
          const ink = () => context.getImageData(0, 0, width, height).data
            .filter((value, index) => index % 4 === 0 && value < 128).length;
          const all = ink();
          for (const { box: [x0, y0, x1, y1] } of words) context.fillRect(x0 - 1, y0 - 1, x1 - x0 + 2, y1 - y0 + 2);
          return [all, ink()];
        })()
        """

    @Test func `the review leads from page to page by a key, and a better text comes by itself`() throws {
        let (node, browser, site) = try Self.start()
        let files = [TestPaths.repository + "/Tests/Fixtures/images/deu_sign.png", Self.samples + "/eng_letter.png"]
        #expect(node.command(["submit"] + files + ["--batch", "b", "--language", "eng"]).exitCode == 0)
        #expect(node.command("wait").exitCode == 0)
        try browser.open(site + "/review?below=100")
        try browser.wait("the pages", "document.querySelectorAll('td a').length === 2")
        try browser.keepPictures("review")
        let second = try #require(try browser.value("document.querySelectorAll('td a')[1].href") as? String)
        _ = try browser.value("document.querySelector('td a').click()")
        try browser.wait("the first page", "document.querySelector('.steps')?.innerText.includes('1 of 2')")
        _ = try browser.value("window.before = document.querySelector('pre').textContent")
        _ = try browser.value("document.querySelector('[name=language]').value = 'deu'")
        _ = try browser.value("document.querySelector('.again:not(.save) button').click()")
        try browser.wait("the better text", "document.querySelector('pre').textContent !== window.before")
        #expect(try browser.value("document.getElementById('notice').hidden") as? Bool == true)
        try browser.press("g")
        try browser.wait(
            "the second page",
            "location.href === \(Browser.quoted(second)) && document.querySelector('.steps') !== null")
        try browser.open(site + "/review?below=100")
        try browser.wait("what is left", "document.querySelectorAll('td a').length === 1")
        #expect(browser.complaints.isEmpty, "\(browser.complaints)")
    }
}
