// Ordinary print to train on beside the user's pages. Without it, a model that learns to read a long s as s does the same to
// the f of other books, and forgets the digits and signs that its few pages lack.

import ClusterModel

/// A generated page with the training set's words in the standard fonts of PDF, which have the characters of Latin-1.
package struct RehearsalPage: Sendable {
    private static let fonts: [String] = [
        "Times-Roman", "NewCenturySchlbk-Roman", "Times-Italic", "Times-Roman", "Helvetica",
    ]
    /// Small sizes give the thin and blurred strokes of a scan.
    private static let points: Range<Int> = 4..<8
    private static let lineLength: Int = 60
    private static let lineLimit: Int = 80
    /// With fewer words that the fonts can print, the pages are in another script.
    private static let leastWordCount: Int = 10

    private var lines: [String] = []

    package var text: String { lines.joined(separator: "\n") }

    /// Nil if the fonts lack the script.
    package init?(for runs: [LabelledRun], alphabet: Alphabet) {
        let segments: [LabelledSegment] = runs.flatMap(\.segments)
        let words: [String] = Set(segments.flatMap { $0.text.split(separator: " ") }).map(String.init).sorted().filter {
            word in
            word.count < Self.lineLength / 2 && word.contains(where: \.isLetter)
                && word.unicodeScalars.allSatisfy { $0.value <= 0xFF }
        }
        guard words.count >= Self.leastWordCount else { return nil }
        let byCharacter: [Character: [String]] = words.reduce(into: [:]) { index, word in
            for character in word { index[character, default: []].append(word) }
        }
        // Training teaches the model to write these less often.
        let endangered: [Character] = segments.flatMap(\.misreadAs)
        let characters: [Character] = byCharacter.keys.sorted()
        var generator = SeededGenerator(seed: 1)
        func word(with choices: [Character]) -> String {
            (choices.randomElement(using: &generator).flatMap { byCharacter[$0] } ?? words).randomElement(
                using: &generator) ?? ""
        }
        func token() -> String {
            let plain: String = word(with: Bool.random(using: &generator) ? endangered : characters)
            let varied: String =
                switch Int.random(in: 0..<16, using: &generator) {
                case 0...2: String(Int.random(in: 0..<10_000, using: &generator))
                case 3, 4:
                    String(plain.prefix(1).map { $0.isASCII ? Character($0.uppercased()) : $0 }) + plain.dropFirst()
                case 5: "(\(plain))"
                default: plain
                }
            return alphabet.canWrite(varied) ? varied : plain
        }
        for _ in 0..<min(Self.lineLimit, 1 + runs.reduce(0) { $0 + $1.characterCount } / Self.lineLength) {
            var line: String = token()
            while line.count < Self.lineLength { line += " " + token() }
            lines.append(line)
        }
    }

    /// The page as a PDF.
    package var file: [UInt8] {
        let (leading, margin): (Int, Int) = (10, 20)
        let height: Int = leading * lines.count + 2 * margin
        let content: String = lines.enumerated().map { index, line in
            let codes: String = HexText.text(line.unicodeScalars.map { UInt8($0.value) })
            let size: Int = Self.points.lowerBound + Self.points.count * index / lines.count
            return
                "BT /F\(index % Self.fonts.count) \(size) Tf 1 Tw \(margin) \(height - margin - leading * index) Td <\(codes)> Tj ET\n"
        }.joined()
        let fonts: String = Self.fonts.enumerated().map {
            "/F\($0)<</Type/Font/Subtype/Type1/BaseFont/\($1)/Encoding/WinAnsiEncoding>>"
        }.joined()
        let objects: [String] = [
            "<</Type/Catalog/Pages 2 0 R>>", "<</Type/Pages/Kids[3 0 R]/Count 1>>",
            "<</Type/Page/Parent 2 0 R/MediaBox[0 0 420 \(height)]/Contents 4 0 R/Resources<</Font<<\(fonts)>>>>>>",
            "<</Length \(content.utf8.count)>>\nstream\n\(content)\nendstream",
        ]
        var (body, table): (String, String) = ("%PDF-1.4\n", "xref\n0 \(objects.count + 1)\n0000000000 65535 f \n")
        for (index, object) in objects.enumerated() {
            table += "\(String(10_000_000_000 + body.utf8.count).dropFirst()) 00000 n \n"
            body += "\(index + 1) 0 obj\n\(object)\nendobj\n"
        }
        let trailer: String =
            "trailer\n<</Size \(objects.count + 1)/Root 1 0 R>>\nstartxref\n\(body.utf8.count)\n%%EOF\n"
        return Array((body + table + trailer).utf8)
    }
}
