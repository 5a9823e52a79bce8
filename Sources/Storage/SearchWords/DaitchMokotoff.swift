// The Daitch-Mokotoff Soundex, which gives the spellings of a name in several languages the same code.
//
// The rules are those of the coding chart that Gary Mokotoff and Randy Daitch published in 1985.

/// Codes a name by its sounds.
enum DaitchMokotoff {
    /// Letters, and their digits at the start of a name, before a vowel and elsewhere. `-` is no digit, and `/` separates
    /// two pronunciations.
    private static let chart: KeyValuePairs<String, String> = [
        "a e i o u ue": "0 - -", "ai aj ay ei ej ey oi oj oy ui uj uy": "0 1 -", "au": "0 7 -", "eu": "1 1 -",
        "ia ie io iu y": "1 - -", "j": "1/4 -/4 -/4", "h": "5 5 -", "b f fb p pf ph v w": "7 7 7", "d dt t th": "3 3 3",
        "g k kh q": "5 5 5", "c ch": "5/4 5/4 5/4", "ck": "5/45 5/45 5/45", "chs ks x": "5 54 54", "l": "8 8 8",
        "m n": "6 6 6", "mn nm": "66 66 66", "r": "9 9 9", "rs rz": "94/4 94/4 94/4",
        "cs csz cz czs drs drz ds dsh dsz dz dzh dzs s sch sh sz z zh zs zsch zsh": "4 4 4",
        "tc tch trs trz ts tsch tsh tsz ttch tts ttsch ttsz ttz tz tzs": "4 4 4",
        "sc schtch schtsch schtsh shch shtch shtsh stch strs strz stsch stsh szcs szcz zdz zdzh zhdzh": "2 4 4",
        "schd scht sd shd sht st szd szt zd zhd": "2 43 43",
    ]
    private static let digitCount: Int = 6
    private static let alphabet: ClosedRange<UInt8> = UInt8(ascii: "a")...UInt8(ascii: "z")
    private static let vowels: [UInt8] = Array("aeiou".utf8)

    private struct Rule {
        let letters: [UInt8]
        /// For each column of the chart, the digits of each pronunciation.
        let columns: [[[UInt8]]]
    }

    /// One pronunciation of the letters so far.
    private struct Branch: Equatable {
        var code: [UInt8] = []
        var lastSound: [UInt8] = []
    }

    /// By their first letter, the longest first.
    private static let rules: [[Rule]] = {
        let all: [Rule] = chart.flatMap { groups, digits in
            let columns: [[[UInt8]]] = digits.split(separator: " ").map { column in
                column.split(separator: "/").map { $0 == "-" ? [] : Array($0.utf8) }
            }
            return groups.split(separator: " ").map { Rule(letters: Array($0.utf8), columns: columns) }
        }
        return alphabet.map { first in
            all.filter { $0.letters[0] == first }.sorted { $0.letters.count > $1.letters.count }
        }
    }()

    /// The different codes of a folded word, each of six ASCII digits. None unless it consists of Latin letters.
    static func codes(of word: [UInt8]) -> [[UInt8]] {
        guard (1...NearQuery.letterLimit).contains(word.count), word.allSatisfy(alphabet.contains) else { return [] }
        var (branches, position): ([Branch], Int) = ([Branch()], 0)
        while position < word.count,
            let rule = rules[Int(word[position] - alphabet.lowerBound)].first(where: {
                word[position...].starts(with: $0.letters)
            })
        {
            let end: Int = position + rule.letters.count
            let column: Int = position == 0 ? 0 : end < word.count && vowels.contains(word[end]) ? 1 : 2
            var next: [Branch] = []
            for branch in branches {
                for sound in rule.columns[column] {
                    var longer = Branch(code: branch.code, lastSound: sound)
                    // Adjacent letters with the same sound are coded once.
                    if !branch.lastSound.reversed().starts(with: sound.reversed()) {
                        longer.code += sound.prefix(digitCount - branch.code.count)
                    }
                    if !next.contains(longer) { next.append(longer) }
                }
            }
            (branches, position) = (next, end)
        }
        return branches.reduce(into: []) { codes, branch in
            let code: [UInt8] = branch.code + repeatElement(UInt8(ascii: "0"), count: digitCount - branch.code.count)
            if !codes.contains(code) { codes.append(code) }
        }
    }
}
