// What is said of pages of done jobs whose text is missing, or may be: nobody would look for them among the failures.

package import ClusterModel

/// Counts such pages and names the first of each kind. Memory does not grow with their number.
package struct DamageTally: Sendable {
    private struct Group {
        var count = 0
        var names: [String] = []

        mutating func add(_ name: String) {
            count += 1
            if names.count < DamageTally.namedCount { names.append("  " + HumanText.printable(name)) }
        }

        func lines(_ what: String) -> [String] {
            guard count > 0 else { return [] }
            let more = count > names.count ? ["  … and \(HumanText.count(UInt64(count - names.count))) more"] : []
            return ["\(DamageTally.pages(count)) \(what)"] + names + more
        }
    }

    private static let namedCount = 10
    private var unread = Group()
    private var readInPart = Group()
    private var wordless = Group()
    private var cures: Set<String> = []

    /// Pages that could not be read at all.
    package var unreadCount: Int { unread.count }

    mutating func add(_ record: ExportRecord) {
        for (index, page) in (record.result?.pages ?? []).enumerated() {
            guard page.notes.damage != nil || page.notes.hasUnreadInk else { continue }
            let name = "\(record.source.text) page \((record.page ?? 1) + index)"
            if page.notes.hasUnreadInk { wordless.add(name) }
            guard let damage = page.notes.damage else { continue }
            if page.notes.isUnread {
                unread.add("\(name): \(damage.trimmingPrefix(PageNotes.unreadMark))")
                cures.formUnion(Failure.Code.ofUnreadPages(in: damage).map(\.cure))
            } else {
                readInPart.add("\(name): \(damage)")
            }
        }
    }

    /// Lines for a person, the worst first.
    var notes: [String] {
        let cure = cures.isEmpty ? "" : " → " + cures.sorted().joined(separator: "; ")
        return unread.lines("not read\(cure)") + readInPart.lines("damaged: text may be missing")
            + wordless.lines("with ink but no words (a picture? handwriting?)")
    }

    /// Members of a JSON document. As in the manifest of an export, unread pages are among the damaged ones.
    var members: [(String, JSONValue)] {
        [
            ("damaged_pages", JSONValue(unread.count + readInPart.count)), ("unread_pages", JSONValue(unread.count)),
            ("unread_ink_pages", JSONValue(wordless.count)),
        ]
    }

    var counts: String? { Self.counts(unread: unread.count, readInPart: readInPart.count) }

    /// "1 page not read, 2 pages damaged"; nil where there are none.
    static func counts(unread: Int, readInPart: Int) -> String? {
        let parts = [(unread, "not read"), (readInPart, "damaged")].filter { $0.0 > 0 }
        return parts.isEmpty ? nil : parts.map { "\(pages($0.0)) \($0.1)" }.joined(separator: ", ")
    }

    private static func pages(_ count: Int) -> String {
        "\(HumanText.count(UInt64(count))) page\(count == 1 ? "" : "s")"
    }
}

extension Failure.Code {
    /// Why pages were not read, by the `damage` of a job or a page.
    package static func ofUnreadPages(in damage: String) -> [Failure.Code] {
        allCases.filter { damage.contains(PageNotes.unreadMark + $0.name) }
    }
}
