// From an upload to a misspelt name on its scan, in a real browser.

import Foundation
import TestHarness
import Testing

@Suite(.serialized, .waits, .systemTier)
struct BrowserSearchTests {
    private static let sample: String = TestPaths.repository + "/Samples/eng_letter.png"
    private static let hasThumbnail: String = """
        ((image) => Math.max(image?.naturalWidth, image?.naturalHeight) === 240)(document.querySelector(".thumbnail img"))
        """

    @Test func `a suggestion leads to a hit that is marked on the scan, though its batch asks only for text`()
        async throws
    {
        let port = try LoopbackPort.free()
        let node = try RunningNode(workers: 1, flags: ["--http", "\(port)"])
        let (browser, site) = (try Browser(), "http://127.0.0.1:\(port)")
        #expect(node.command("submit", Self.sample, "--batch", "bare").exitCode == 0)
        #expect(node.command("submit", Self.sample, "--batch", "boxes", "--outputs", "words").exitCode == 0)
        #expect(node.command("wait").exitCode == 0)
        let job = try #require(node.rows("boxes").first?["job"] as? String)
        let words = try #require(try await WebPageTests.json(port, "/api/page?job=\(job)")["words"] as? [[String: Any]])
        let texts: [String] = words.compactMap { $0["text"] as? String }
        let index: Int = try #require(
            texts.indices.filter { index in
                texts[index].allSatisfy(\.isLetter)
                    && texts.count { $0.localizedCaseInsensitiveContains(texts[index]) } == 1
            }.max { texts[$0].count < texts[$1].count })

        try browser.open(site + "/search?batch=bare&q=x\(texts[index].dropFirst())")
        try browser.wait("the suggestion", "document.querySelector('.suggestions a')?.innerText === '\(texts[index])'")
        try browser.keepPictures("search-suggestion")
        _ = try browser.value("document.querySelector('.suggestions a:last-of-type').click()")
        try browser.wait("the near match", "document.querySelectorAll('.hits .near').length === 1")
        try browser.keepPictures("search-near")
        _ = try browser.value("document.querySelector('.hits a').click()")
        try browser.wait(
            "the outline",
            "document.querySelector('.sheet .hit') !== null && document.querySelector('.sheet img').naturalWidth > 0")
        let outline = try #require(
            try browser.value(
                """
                (() => {
                  const [hit, image] = [".sheet .hit", ".sheet img"].map((name) => document.querySelector(name).getBoundingClientRect());
                  const scale = document.querySelector(".sheet img").naturalWidth / image.width;
                  return [hit.left - image.left, hit.top - image.top, hit.right - image.left, hit.bottom - image.top].map((side) => side * scale);
                })()
                """) as? [Double])
        let box = try #require(words[index]["box"] as? [Double])
        #expect(zip(outline, box).allSatisfy { abs($0 - $1) < 3 }, "\(outline) for \(box)")
        try browser.keepPictures("page-located")

        try browser.open(site + "/search?q=\(texts[index])*~")
        try browser.wait("the warning", "document.querySelector('[role=alert]')?.innerText.includes('may have missed')")
        #expect(try browser.value("document.querySelectorAll('.hits li').length") as? Int == 2)
        try browser.open(site + "/review?below=100")
        try browser.wait("the review's thumbnail", Self.hasThumbnail)
        try browser.keepPictures("review-thumbnails")
        #expect(browser.complaints.isEmpty, "\(browser.complaints)")
    }

    @Test func `a name search shows each hit as a strip of its scan, with the match in the outline`() async throws {
        let port = try LoopbackPort.free()
        let node = try RunningNode(workers: 1, flags: ["--http", "\(port)"])
        let browser = try Browser()
        #expect(node.command("submit", Self.sample).exitCode == 0 && node.command("wait").exitCode == 0)
        // It has the sounds of Lighthouse.
        let hit = try #require(node.command("search", "--name", "Lightthaus", "--json").lines.first)
        let box = try #require(hit["box"] as? [Double])

        try browser.open("http://127.0.0.1:\(port)/search?q=Lightthaus")
        try browser.wait("no hit", "document.querySelector('main').innerText.includes('no matches')")
        _ = try browser.value("document.querySelector('[role=search] [name=name]').click()")
        _ = try browser.value("document.querySelector('[role=search]').requestSubmit()")
        try browser.wait("the strip", "document.querySelector('.strip .hit')?.hidden === false")
        let outline = try #require(
            try browser.value(
                """
                (() => {
                  const [hit, image] = [".strip .hit", ".strip img"].map((name) => document.querySelector(name).getBoundingClientRect());
                  const scale = document.querySelector(".strip img").naturalWidth / image.width;
                  return [hit.left - image.left, hit.top - image.top, hit.right - image.left, hit.bottom - image.top].map((side) => side * scale);
                })()
                """) as? [Double])
        #expect(outline.count == 4 && zip(outline, box).allSatisfy { abs($0 - $1) < 3 }, "\(outline) for \(box)")
        try browser.keepPictures("search-strips")
        #expect(browser.complaints.isEmpty, "\(browser.complaints)")
    }

    @Test func `uploads get the chosen languages and quality, sort naturally, and come back as searchable PDFs`() throws
    {
        let port = try LoopbackPort.free()
        let node = try RunningNode(workers: 1, flags: ["--http", "\(port)"])
        let (browser, site) = (try Browser(), "http://127.0.0.1:\(port)")
        let scan: String = try Data(contentsOf: URL(fileURLWithPath: Self.sample)).base64EncodedString()
        func drop(_ names: String) throws {
            _ = try browser.value(
                """
                (() => {
                  const dataTransfer = new DataTransfer();
                  const bytes = Uint8Array.from(atob("\(scan)"), (letter) => letter.charCodeAt(0));
                  for (const name of \(names)) dataTransfer.items.add(new File([bytes], name, { type: "image/png" }));
                  return document.dispatchEvent(new DragEvent("drop", { dataTransfer, cancelable: true }));
                })()
                """)
        }
        try browser.open(site + "/upload")
        try browser.wait("the form", "document.querySelector('.drop') !== null")
        for (name, value) in [("batch", "new"), ("language", "eng"), ("further", "deu"), ("quality", "better")] {
            let field: String = "document.querySelector('[name=\(name)]')"
            _ = try browser.value("\(field).value = '\(value)'; \(field).dispatchEvent(new Event('change'))")
        }
        // The line model is not installed.
        let levels = try browser.value("[...document.querySelector('[name=quality]').options].map((one) => one.value)")
        #expect(levels as? [String] == ["", "plain", "better", "auto"])
        try drop("['10.png', '2.png', '1.png']")
        try browser.wait("the files", "document.querySelector('.uploads').innerText.includes('3 of 3 files submitted')")
        try browser.keepPictures("upload-options")
        #expect(node.command("wait").exitCode == 0)
        let batch = try #require((node.command("batches", "--json").json["batches"] as? [[String: Any]])?.first)
        #expect(batch["language"] as? String == "eng+deu" && batch["quality"] as? String == "better")

        _ = try browser.value("document.querySelector('.uploads a:last-of-type').click()")
        try browser.wait("the table", "document.querySelector('.files') !== null")
        let names = try browser.value("[...document.querySelectorAll('.files a')].map((link) => link.innerText)")
        #expect(names as? [String] == ["1.png", "2.png", "10.png"])
        try browser.keepPictures("files")
        _ = try browser.value(
            """
            URL.createObjectURL = (blob) => { blob.text().then((text) => { window.saved = text }); return "blob:none" };
            HTMLAnchorElement.prototype.click = () => {};
            true
            """)
        try browser.click("Download PDF")
        try browser.wait("the PDF", "window.saved?.startsWith('%PDF-') && window.saved.includes('/Font')")

        // An existing batch keeps its outputs.
        #expect(node.command("submit", Self.sample, "--batch", "old").exitCode == 0)
        try browser.open(site + "/upload?batch=old")
        try browser.wait("the form again", "document.querySelector('.drop') !== null")
        try drop("['1.png']")
        try browser.wait(
            "the file", "/1 of 1 files submitted.*no PDFs/.test(document.querySelector('.uploads').innerText)")
        #expect(browser.complaints.isEmpty, "\(browser.complaints)")
    }
}
