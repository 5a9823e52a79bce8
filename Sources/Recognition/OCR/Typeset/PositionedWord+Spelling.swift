// A reading that completes a word of a PDF adds to it, but does not respell the parts that the PDF has.

import PageLayout
import SystemSupport

extension PositionedWord {
    /// Its text with the accents and the case of the typeset parts that lie in its box.
    func text(spelledAs parts: [PositionedWord]) -> String {
        var letters: [Character] = Array(text)
        let folded: [String] = letters.map { String($0).folded }
        for part in parts where part.text.count <= letters.count && box.width > 0 {
            let own: [String] = part.text.map { String($0).folded }
            let expected: Double = (part.box.left - box.left) / box.width * Double(letters.count)
            let start: Int? = (0...(letters.count - own.count)).filter { folded[$0...].starts(with: own) }
                .min { abs(Double($0) - expected) < abs(Double($1) - expected) }
            if let start { letters.replaceSubrange(start..<(start + own.count), with: part.text) }
        }
        return String(letters)
    }
}
