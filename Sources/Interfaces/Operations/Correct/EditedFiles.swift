// Finds the scan that each edited file belongs to, by the names that an export gives its documents.

import ClusterModel
import Results

/// Pairs files with the sources of a batch. Call `offer` for each source, and then read `files`.
struct EditedFiles: Sendable {
    /// A document.
    struct File: Sendable {
        let path: SourceReference
        /// Of a file that has one page of several.
        let page: Int?
        /// The sources that fit it best, with their jobs.
        fileprivate(set) var matches: [(source: SourceReference, job: String)] = []
        /// The folders in common, the shallowness of the source, and whether the extension was kept.
        fileprivate var rank: (Int, Int, Int) = (-1, 0, 0)
    }

    private static let endings: [String] = [".txt", ".alto.xml", ".page.xml", ".xml", ".hocr"]

    private(set) var files: [File] = []
    /// Indices into `files`, by the name of a scan or the ID of a job.
    private var byName: [Substring: [Int]] = [:]

    /// Takes a file, unless it is of another format or describes an export. Returns whether it has.
    mutating func add(_ path: SourceReference) -> Bool {
        guard let name = Self.parts(of: path).last,
            !["mets.xml", "metadata.xml", "doc.xml"].contains(name.lowercased()),
            let ending = Self.endings.first(where: name.lowercased().hasSuffix),
            let match = name.dropLast(ending.count).wholeMatch(of: #/(.*?)(?:~([0-9a-f]{32}))?(?:\.p(\d{4,6}))?/#)
        else { return false }
        byName[match.2 ?? match.1, default: []].append(files.count)
        files.append(File(path: path, page: match.3.flatMap { Int($0) }))
        return true
    }

    /// Compares the files with a source, which may have lost its extension and its first folders in their names.
    mutating func offer(_ source: SourceReference, job: String) {
        let parts: [Substring] = Self.parts(of: source)
        guard let name = parts.last else { return }
        let shown: [Substring] = [name] + Self.parts(of: source.asUploaded).suffix(1).filter { $0 != name }
        let stems: [Substring] = shown.compactMap { name in name.lastIndex(of: ".").map { name[..<$0] } }
        for key in [job[...]] + shown + stems {
            for index in byName[key] ?? [] {
                // A folder such as `page` or `alto` may lie between those of the export and the file.
                var folders: ArraySlice<Substring> = Self.parts(of: files[index].path).dropLast()
                if folders.last != parts.dropLast().last, ["page", "alto"].contains(folders.last) {
                    folders.removeLast()
                }
                let shared: Int = zip(folders.reversed(), parts.dropLast().reversed()).prefix { $0 == $1 }.count
                let rank: (Int, Int, Int) = (shared, -parts.count, stems.contains(key) ? 0 : 1)
                if rank > files[index].rank { (files[index].rank, files[index].matches) = (rank, []) }
                if rank == files[index].rank, files[index].matches.count < 2 {
                    files[index].matches.append((source, job))
                }
            }
        }
    }

    private static func parts(of path: SourceReference) -> [Substring] { path.text.split(separator: "/") }
}
