// The text of PDFs that need no recognition, from the submission to the result.

import Foundation
import OCRClient
import PageFiles
import TestHarness
import Testing

@Suite(.waits) struct DigitalTextTests {
    /// A PDF of one page, with Helvetica as /F. `annotation` is object 5.
    private func pdf(
        _ content: String, size: String = "288 72", page: String = "", font: String = "", catalog: String = "",
        annotation: String? = nil
    ) -> [UInt8] {
        PDFBuilder.document([
            "<</Type/Catalog/Pages 2 0 R\(catalog)>>", "<</Type/Pages/Kids[3 0 R]/Count 1>>",
            "<</Type/Page/Parent 2 0 R/MediaBox[0 0 \(size)]/Contents 4 0 R\(page)"
                + (annotation == nil ? "" : "/Annots[5 0 R]")
                + "/Resources<</Font<</F<</Type/Font/Subtype/Type1\(font)/BaseFont/Helvetica>>>>>>>>",
            "<</Length \(content.utf8.count)>>\nstream\n\(content)\nendstream", annotation ?? "null",
        ])
    }

    /// The texts of up to ten files, which must all succeed.
    private func texts(of files: [[UInt8]]) async throws -> [String] {
        let node = try RunningNode()
        defer { withExtendedLifetime(node) {} }
        let paths: [String] = files.indices.map { "\(node.directory)/\($0).pdf" }
        for (file, path) in zip(files, paths) { try Data(file).write(to: URL(filePath: path)) }
        let cluster = OCRCluster(dataDirectory: node.dataDirectory)
        try await cluster.submit(paths, batch: "b")
        #expect(try await cluster.wait(batch: "b").verdict <= .damaged)
        let results: [RecognisedFile] = try await cluster.files()
        #expect(results.map(\.source) == paths)
        return results.map { $0.pages.map(\.text).joined() }
    }

    private func words(_ text: String) -> [Substring] { text.split(whereSeparator: \.isWhitespace) }

    @Test func `sound text stays exact`() async throws {
        let lines =
            "BT /F 12 Tf 46 56 Td (he clerk will write) Tj 0 -15 Td (to every tenant before) Tj 0 -15 Td (noon.) Tj ET"
        let cases: KeyValuePairs<String, [UInt8]> = [
            "Status (overdue), amount 4711.": pdf(
                #"BT /F 14 Tf 12 44 Td (Status \() Tj 0.75 g (overdue) Tj 0 g "#
                    + #"(\), amount ) Tj 1 0.8 0 rg (4711) Tj 0 g (.) Tj ET"#),
            "Ihre Briefe an Jürgen Müller": pdf(
                #"BT /F 12 Tf 12 44 Td (Ihre Briefe an J\374rgen M\374ller) Tj ET"#, font: "/Encoding/WinAnsiEncoding"),
            "The clerk will write to every tenant before noon.": pdf("BT /F 52 Tf 12 26 Td (T) Tj ET \(lines)"),
            "Account IO01-l1O0": pdf(
                "BT /F 12 Tf 12 50 Td (Account) Tj ET",
                catalog: "/AcroForm<</NeedAppearances true/Fields[5 0 R]"
                    + "/DR<</Font<</Helv<</Subtype/Type1/BaseFont/Helvetica>>>>>>>>",
                annotation: "<</Subtype/Widget/FT/Tx/T(a)/V(IO01-l1O0)/DA(/Helv 12 Tf 0 g)/Rect[12 20 200 40]/F 4>>"),
        ]
        #expect(try await texts(of: cases.map(\.value)).map(words) == cases.map { words($0.key) })
    }

    @Test func `slanted text is extracted at any angle on any page`() async throws {
        var drawing = "BT /F 12 Tf 12 285 Td (The anchor is here) Tj ET"
        let angles: KeyValuePairs<String, Double> = [
            "IO01-l1O0": 0.4, "Kjrgrd": 20, "Zlc": 45, "Dvrk": -70, "Mnz": 160,
        ]
        for (number, (word, degrees)) in angles.enumerated() {
            let angle: Double = degrees * .pi / 180
            let turn = String(format: "%f %f %f %f", cos(angle), sin(angle), -sin(angle), cos(angle))
            drawing += " q \(turn) \(20 + 95 * number) 140 cm BT /F 11 Tf (\(word) sold) Tj ET Q"
        }
        let expected: [String] = ["The anchor is here"] + angles.map { "\($0.key) sold" }
        for text in try await texts(of: [0, 90].map { pdf(drawing, size: "500 300", page: "/Rotate \($0)") }) {
            #expect(text.split(whereSeparator: \.isNewline).map(String.init).sorted() == expected.sorted())
        }
    }

    @Test func `text is kept if it is seen, whatever lies under it or over it`() async throws {
        func line(_ text: String, _ state: String = "", x: Int = 12) -> String {
            "q \(state) BT /F 12 Tf \(x) 40 Td (\(text)) Tj ET Q "
        }
        let (own, rule) = (line("Kjrgrd IO01-l1O0"), String(repeating: "_", count: 20))
        let cases: [(name: String, file: [UInt8], others: String)] = [
            ("a second stamp", pdf(own + line("Filed 02/03/11", x: 15)), "Filed 02/03/11"),
            ("underscores", pdf(line(rule) + own), rule),
            ("white-out", pdf(line("Kept secret words") + "q 1 g 0 30 288 30 re f Q \(own)"), ""),
            ("white text", pdf(own + line("secret words", "1 g", x: 15)), ""),
            ("clipped descenders", pdf("0 40 288 30 re W n \(own)"), ""),
            ("the same grey", pdf("q 0 0.51 0 rg 0 30 288 30 re f Q 1 0 0 rg \(own)"), ""),
            ("an icon", pdf(own, annotation: "<</Subtype/Text/Rect[14 32 38 56]/Contents(note)/F 4>>"), ""),
        ]
        for (text, (name, _, others)) in zip(try await texts(of: cases.map(\.file)), cases) {
            #expect(words(text).sorted() == words("Kjrgrd IO01-l1O0 \(others)").sorted(), "\(name)")
        }
    }
}
