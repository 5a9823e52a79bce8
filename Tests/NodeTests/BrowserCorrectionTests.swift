// A line is corrected in a real browser, by keyboard alone.

import Foundation
import TestHarness
import Testing

@Suite(.waits, .systemTier)
struct BrowserCorrectionTests {
    @Test func `a corrected line is found by the search and in the PDF`() throws {
        let port = try LoopbackPort.free()
        let node = try RunningNode(workers: 1, flags: ["--http", "\(port)"])
        let (browser, site) = (try Browser(), "http://127.0.0.1:\(port)")
        let scan = TestPaths.repository + "/Samples/eng_letter.png"
        #expect(node.command("submit", scan, "--batch", "letters").exitCode == 0 && node.command("wait").exitCode == 0)
        let job = try #require(node.rows("letters").first?["job"] as? String)

        try browser.open(site + "/page?job=\(job)")
        try browser.wait("the page", "document.querySelector('[data-key=e]') !== null")
        try browser.press("e")
        try browser.wait("the editor", "document.activeElement.ariaLabel?.startsWith('Line 1 ') === true")
        try browser.press("ArrowDown")
        try browser.wait(
            "the second line beside its image",
            "document.activeElement.ariaLabel.startsWith('Line 2 ') && !document.querySelector('.editor .hit').hidden")
        for letter in " <b>Kowalczyk" { try browser.press(String(letter)) }
        try browser.keepPictures("page-editor")
        try browser.press("Enter")
        try browser.wait(
            "the saved line",
            "document.querySelector('.lines .corrected')?.innerText.endsWith(' <b>Kowalczyk') === true")
        try browser.press("Escape")
        try browser.wait(
            "the corrected page", "document.querySelector('.text pre')?.innerText.includes('<b>Kowalczyk') === true")

        try browser.open(site + "/search?q=Kowalczyk")
        try browser.wait("the hit", "document.querySelector('.hits mark')?.innerText === 'Kowalczyk'")
        let folder = node.directory + "/documents"
        #expect(node.command("export", "--batch", "letters", "--format", "pdf", "-o", folder).exitCode == 0)
        let text = CommandResult.run(
            ["pdftotext", folder + "/eng_letter.png.pdf", "-"], program: "/usr/bin/env", files: node.directory)
        #expect(text.output.contains("<b>Kowalczyk"), "\(text.errors)")
        #expect(browser.complaints.isEmpty, "\(browser.complaints)")
    }
}
