// What the columns of a table and the keys of JSON objects are called, by programs and by people.
//
// Invariant: a column that looks like one of ours is used or named in a message, never passed over in silence. One that has
// exactly our name beats the others of its kind.

internal import ClusterModel

/// A value of a job that a list can give.
enum ListColumn: String, CaseIterable {
    case source, language, priority

    /// The names in small letters, without blanks, `_` and `-`.
    private var names: Set<String> {
        switch self {
        case .source:
            [
                "source", "sources", "file", "files", "filename", "filenames", "filepath", "path", "filelocation",
                "datei",
                "dateien", "dateiname", "dateipfad", "pfad", "fichier", "fichiers", "nomdefichier", "nomdufichier",
                "chemin",
                "archivo", "archivos", "fichero", "ruta", "nomefile", "percorso", "bestandsnaam", "arquivo",
            ]
        case .language:
            [
                "language", "languages", "lang", "langs", "languagecode", "langcode", "ocrlanguage", "ocrlanguages",
                "ocrlang",
                "sprache", "sprachen", "ocrsprache", "langue", "langues", "idioma", "idiomas", "lengua", "lingua",
                "lingue",
                "língua", "taal", "talen", "språk", "sprog", "język", "jazyk", "dil", "язык", "мова", "语言", "語言", "言語",
                "언어",
            ]
        case .priority:
            [
                "priority", "priorities", "prio", "priorität", "prioritaet", "priorité", "prioridad", "priorità",
                "prioriteit",
            ]
        }
    }

    /// Names of the source that count only without a better one: in German archives "Bestand" is the collection, and a URL
    /// may be that of a catalogue entry.
    private static let weakSourceNames: [Set<String>] = [
        ["bestand"], ["imageurl", "fileurl", "downloadurl", "scanurl"], ["url", "urls", "uri", "link"],
    ]

    /// The length of the longest column name that is matched.
    private static let nameByteLimit = 100

    /// The name as it is compared.
    private static func plain(_ name: String) -> String {
        String(name.lowercased().filter { !$0.isWhitespace && $0 != "_" && $0 != "-" })
    }

    /// The indices of the columns, or JSON keys, that hold each of the values that a manifest can give.
    struct Indices: Hashable {
        var found: [ListColumn: Int] = [:]
        /// Several that may hold the same value: none of them is taken.
        var rivals: [ListColumn: [Int]] = [:]
        /// Those that look like ours and are not taken.
        var unread: [ListColumn: [Int]] = [:]
    }

    /// Matches the names of a header's columns, or of a JSON object's keys, to the known columns.
    static func indices(in names: [String]) -> Indices {
        let known = names.map { $0.utf8.count <= nameByteLimit ? plain($0) : "" }
        var indices = Indices()
        for column in allCases {
            // A misspelt name comes last, and never for the column without which nothing is read.
            var ways: [(String) -> Bool] = [
                { $0 == column.rawValue }, { column.names.contains($0) },
                { column != .source && Suggestion.nearest(to: $0, among: [column.rawValue]) != nil },
            ]
            if column == .source { ways += weakSourceNames.map { $0.contains } }
            let found = ways.lazy.map { way in known.indices.filter { way(known[$0]) } }.first { !$0.isEmpty } ?? []
            if let first = found.first, found.count == 1 || known[first] == column.rawValue {
                indices.found[column] = first
            } else if !found.isEmpty {
                indices.rivals[column] = found
            }
            let unread = names.indices.filter { index in
                let words = names[index].prefix(nameByteLimit).split { !$0.isLetter }.map { $0.lowercased() }
                // Many columns have "file" in their names, such as its size.
                return indices.found[column] != index
                    && (column.names.contains(known[index])
                        || column != .source && !column.names.isDisjoint(with: words))
            }
            if indices.rivals[column] == nil, !unread.isEmpty { indices.unread[column] = unread }
        }
        return indices
    }

    /// What is to be said of columns, or keys, that look like ours and are not read.
    static func note(_ indices: Indices, names: [String]) -> String? {
        guard let column = allCases.first(where: { indices.unread[$0] != nil }), let unread = indices.unread[column]
        else {
            return nil
        }
        let list = quoted(unread.map { names[$0] })
        guard let taken = indices.found[column] else {
            return "\(list) is not read; if it is the \(column.rawValue) of the images, call it '\(column.rawValue)'"
        }
        return "\(list) is not read: the \(column.rawValue) is taken from \(quoted([names[taken]]))"
    }

    /// Names from outside, as messages show them.
    static func quoted(_ names: [String]) -> String {
        let shown = names.filter { !$0.isEmpty }
        return shown.prefix(10).map { "'\(Suggestion.cut(String($0.prefix(40))))'" }.joined(separator: ", ")
            + (shown.count > 10 ? ", …" : "")
    }
}
