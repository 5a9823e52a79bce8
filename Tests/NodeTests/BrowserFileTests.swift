// The dashboard's files and pages in a real browser.

import Foundation
import PageFiles
import TestHarness
import Testing

@Suite(.serialized, .waits, .systemTier)
struct BrowserFileTests {
    private static func start() throws -> (node: RunningNode, browser: Browser, site: String) {
        let port = try LoopbackPort.free()
        return (try RunningNode(workers: 1, flags: ["--http", "\(port)"]), try Browser(), "http://127.0.0.1:\(port)")
    }

    @Test func `files are filtered, cancelled and resumed, and a book is read by page, by hit and enlarged`() throws {
        let (node, browser, site) = try Self.start()
        let paths = ["book.pdf", "<img src=x>.pdf"].map { node.directory + "/" + $0 }
        for (path, pageCount) in zip(paths, [10, 1]) {
            try Data(PDFBuilder.text(pageCount: pageCount, lineCount: 0)).write(to: URL(fileURLWithPath: path))
        }
        #expect(node.command("pause", "--cluster").exitCode == 0)
        #expect(node.command(["submit", "--batch", "b"] + paths).exitCode == 0)
        #expect(node.command("resume").errors.contains("resume --cluster"))

        try browser.open(site + "/files")
        try browser.wait("both files", "document.querySelectorAll('.files .pending').length === 2")
        _ = try browser.value("document.querySelector('.filter input').focus()")
        for key in ["<", "I"] { try browser.press(key) }
        try browser.wait("one file", "document.querySelectorAll('.files .pending').length === 1")
        #expect(try browser.value("document.querySelector('.files a').innerText") as? String == "<img src=x>.pdf")
        try browser.click("Cancel")
        try browser.wait("the cancelled file", "document.querySelector('.files .cancelled') !== null")

        try browser.open(site + "/node?name=\(try #require(node.status()["answered_by"]))")
        try browser.click("Resume")
        try browser.wait("the truth", "document.getElementById('notice').innerText.includes('still paused')")
        try browser.open(site)
        try browser.wait("the pause", "document.querySelector('.ends')?.innerText.startsWith('Paused')")
        try browser.click("Resume cluster")
        try browser.wait("the pages", "/2 files\\s+10 pages done/.test(document.querySelector('.facts').innerText)")
        try browser.wait("the end", "document.querySelector('.share').innerText.startsWith('100')")
        #expect(try browser.value("document.title.includes('1 cancelled')") as? Bool == true)
        try browser.open(site + "/batch?name=b")
        try browser.wait(
            "the label", "document.querySelector('.exports')?.innerText.startsWith('Partial download (3 of 4')")
        #expect(try browser.value("document.querySelector('.chart .across').children.length") as? Int == 6)

        func expectPage(_ number: Int) throws {
            let line = Browser.quoted(PDFBuilder.line(number))
            try browser.wait(
                "page \(number)",
                "document.querySelector('pre')?.textContent.trim() === \(line)"
                    + " && document.querySelector('.pages [type=number]').value === '\(number)'"
                    + " && document.querySelector('.steps').innerText.includes('hit \(number) of 10')")
        }
        try browser.open(site + "/search?q=\(PDFBuilder.line(1).prefix { $0 != " " })")
        try browser.wait("every page", "document.querySelectorAll('.hits li').length === 10")
        _ = try browser.value("document.querySelectorAll('.hits a')[3].click()")
        try expectPage(4)
        let width = "document.querySelector('.sheet').getBoundingClientRect().width"
        let fitted = try #require(try browser.value(width) as? Double)
        for _ in 0..<2 { try browser.press("+") }
        try browser.press("n")
        try expectPage(5)
        #expect(abs(try #require(try browser.value(width) as? Double) / fitted - 2) < 0.1)
        try browser.keepPictures("page-zoomed")
        let isTall =
            "['.sheet', '.hit'].map(name => document.querySelector(name)).map(box => box.offsetHeight > box.offsetWidth)"
        let upright = try #require(try browser.value(isTall) as? [Bool])
        try browser.press("r")
        #expect(try browser.value(isTall) as? [Bool] == upright.map { !$0 })
        _ = try browser.value(
            "(form => { form.file_page.value = 10; form.requestSubmit() })(document.querySelector('.pages'))")
        try expectPage(10)
        try browser.press("PageUp")
        try expectPage(9)
        #expect(browser.complaints.isEmpty, "\(browser.complaints)")
    }

    @Test func `dropped files are submitted or listed as failed, and one document is downloaded`() throws {
        let (node, browser, site) = try Self.start()
        let pdf = Data(PDFBuilder.text(pageCount: 2, lineCount: 0)).base64EncodedString()
        try browser.open(site + "/upload?batch=dropped")
        try browser.wait("the form", "document.querySelector('.drop') !== null")
        // The first try of the good file meets an overloaded node, and the other file one that refuses it.
        _ = try browser.value(
            """
            (() => {
              const [real, seen] = [fetch, new Set()];
              window.fetch = async (address, options) => {
                const problem = (status, detail) =>
                  Response.json({ title: "t", status, detail, hint: "" }, { status, headers: { "Retry-After": "0" } });
                if (address.includes("huge")) return problem(413, "too large");
                if (address.startsWith("./v1/") && !seen.has(address) && seen.add(address)) return problem(429, "busy");
                return real(address, options);
              };
              const dataTransfer = new DataTransfer();
              const bytes = Uint8Array.from(atob("\(pdf)"), (letter) => letter.charCodeAt(0));
              for (const name of ["a&b +ü.pdf", "huge.pdf", "._a.pdf"]) dataTransfer.items.add(new File([bytes], name, { type: "application/pdf" }));
              return document.dispatchEvent(new DragEvent("drop", { dataTransfer, cancelable: true }));
            })()
            """)
        try browser.wait("both files", "document.querySelector('.uploads').innerText.includes('Retry failed')")
        let report = try #require(try browser.value("document.querySelector('.uploads').innerText") as? String)
        try #require(
            report.contains("1 of 3 files submitted, 1 failed, 1 skipped") && report.contains("huge.pdf too large"),
            "\(report)")
        try browser.keepPictures("upload")
        #expect(node.command("wait", "--batch", "dropped").exitCode == 0)

        try browser.open(site + "/files?batch=dropped")
        try browser.wait("the file", "document.querySelector('.files a')?.innerText === 'a&b +ü.pdf'")
        _ = try browser.value(
            """
            URL.createObjectURL = (blob) => { blob.text().then((text) => { window.saved = text }); return "blob:none" };
            HTMLAnchorElement.prototype.click = function () { window.savedAs = this.download };
            true
            """)
        try browser.click("Download text")
        try browser.wait("the document", "window.saved?.includes(\(Browser.quoted(PDFBuilder.line(2)))) === true")
        #expect(try browser.value("window.savedAs") as? String == "a&b +ü.pdf.txt")

        try browser.open(site + "/search?q=\(PDFBuilder.line(1).prefix { $0 != " " })")
        try browser.wait("its own name", "document.querySelector('.hits a')?.textContent === 'a&b +ü.pdf'")
        try browser.open(site + "/batch?name=dropped")
        try browser.click("tables")
        try browser.wait("the reason", "document.getElementById('notice').innerText.startsWith('no tables')")
        try browser.open(site + "/review")
        _ = try browser.value(
            "void fetch('./api/upload-options').then((r) => r.json()).then((o) => { window.levels = o.qualities })")
        try browser.wait(
            "the installed levels", "document.querySelector('[name=quality]')?.length === (window.levels ?? []).length")
        #expect(browser.complaints.allSatisfy { $0.contains("422") || $0.contains("409") }, "\(browser.complaints)")
    }
}

extension Browser {
    /// Waits for the button with this label, and presses it.
    func click(_ label: String) throws {
        let button = "[...document.querySelectorAll('button')].find((each) => each.innerText === \(Self.quoted(label)))"
        try wait(label, button + " !== undefined")
        _ = try value(button + ".click()")
    }
}
