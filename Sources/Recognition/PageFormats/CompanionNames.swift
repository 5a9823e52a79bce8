// Which ALTO, PAGE or hOCR file belongs to an image, by the names of files and folders
// (docs/guides/existing-ocr.md#where-the-files-are-found).

import ClusterModel

/// Knows where existing OCR may be: among the files that it was told of, and in the folders that it can list.
package struct CompanionNames: Sendable {
    /// Passes on each name in a folder.
    package typealias Listing = @Sendable (_ folder: [UInt8], (_ name: [UInt8], _ mayBeFolder: Bool) -> Void) -> Void

    private struct Folder {
        /// Those of `endings` that its files have.
        var endings: Set<Int> = []
        /// Its subfolders that are named like OCR.
        var readings: Set<[UInt8]> = []
        var nameCount: Int = 0
    }

    /// A folder that may have the OCR of some images.
    private struct Location {
        let folder: [UInt8]
        /// Of the folder of images that it, or a folder above it, stands beside.
        var names: (images: [UInt8], own: [UInt8])?
        var endings: [Int] = []
    }

    /// The first one wins.
    private static let endings: [[UInt8]] = [
        ".page.xml", ".alto.xml", "_alto.xml", ".alto", ".hocr", ".hocr.html", "_hocr.html", ".abbyy.xml",
        "_abbyy.xml", ".xml", ".XML", ".html",
    ].map { Array($0.utf8) }
    /// These have their own pages and text.
    private static let documentEndings: [[UInt8]] = [".pdf", ".zip", ".cbz", ".tar", ".tgz", ".gz"].map {
        Array($0.utf8)
    }
    /// Words in the names of folders and file groups. People correct PAGE, and programs derive the others from it.
    private static let readingWords: [Set<Substring>] = [
        ["page", "pagexml"], ["alto"], ["cor"], ["ocr", "hocr", "abbyy", "fulltext", "text", "xml"],
    ]
    private static let imageWords: Set<Substring> = Set(
        "img image images scan scans tif tiff jpg jpeg jp png master masters max default".split(separator: " "))
    /// Folders and objects that are remembered.
    package static let memoryLimit: Int = 200_000
    /// Folders of OCR that are tried beside one folder, and folders above an image that may have such siblings.
    private static let readingLimit: Int = 8
    private static let levelLimit: Int = 3
    /// A folder with more names is not read again by `refresh`.
    private static let largeNameCount: Int = 10_000

    private let list: Listing
    private var folders: [[UInt8]: Folder] = [:]
    private var latest: (home: [UInt8], locations: [Location])?

    package init(list: @escaping Listing = { _, _ in }) { self.list = list }

    /// Whether the name of a file is one that OCR may have.
    package static func mayBeOCR(_ path: [UInt8]) -> Bool { !endings(of: path).isEmpty }

    /// Whether a file has its own pages and text.
    package static func isDocument(_ path: [UInt8]) -> Bool {
        let tail: [UInt8] = path.suffix(4).map { $0 | 0x20 }
        return documentEndings.contains { tail.suffix($0.count).elementsEqual($0) }
    }

    /// Notes a file that may be OCR.
    package mutating func add(_ path: [UInt8]) {
        latest = nil
        var folder: [UInt8] = RawPath.folder(of: path)
        folders[folder, default: Folder()].endings.formUnion(Self.endings(of: path))
        for _ in 0..<Self.levelLimit {
            let name = Array(RawPath.name(of: folder))
            folder = RawPath.folder(of: folder)
            if Self.rank(of: name) != nil { folders[folder, default: Folder()].readings.insert(name) }
        }
    }

    /// Makes it notice files that have appeared on this machine.
    package mutating func refresh() {
        (folders, latest) = (folders.filter { $0.value.nameCount > Self.largeNameCount }, nil)
        for path in folders.keys { folders[path]?.endings = Set(Self.endings.indices) }
    }

    /// Whether a folder has images whose OCR may be in the folders beside it.
    package static func isNamedLikeImages(_ folder: [UInt8]) -> Bool {
        !imageWords.isDisjoint(with: words(of: RawPath.name(of: folder)))
    }

    /// How much a folder or a file group of this name promises, the best first; nil if it is not named like OCR.
    package static func rank(of name: some Collection<UInt8>) -> Int? {
        var words: ArraySlice<Substring> = words(of: name)[...]
        if words.starts(with: ["ocr", "d"]) {
            words = words.dropFirst(2)
            // The other steps of OCR-D have no text.
            guard words.first == "gt" ? !words.contains("seg") : ["ocr", "cor"].contains(words.first) else {
                return nil
            }
            return words.first == "gt" ? (words.contains("alto") ? -1 : -2) : words.first == "cor" ? 0 : 1
        }
        return readingWords.firstIndex { !$0.isDisjoint(with: words) }
    }

    private static func words(of name: some Collection<UInt8>) -> [Substring] {
        String(decoding: name, as: UTF8.self).lowercased().split { !$0.isLetter }
    }

    private static func endings(of name: [UInt8]) -> [Int] {
        guard let last = name.last, "lLor".utf8.contains(last) else { return [] }
        return endings.indices.filter { name.suffix(endings[$0].count).elementsEqual(endings[$0]) }
    }

    /// What `examine` first makes of the paths at which the OCR of an image may be, the most promising first.
    package mutating func search<Found>(_ image: [UInt8], _ examine: ([UInt8]) -> Found?) -> Found? {
        let home: [UInt8] = RawPath.folder(of: image)
        if latest?.home != home { latest = (home, locations(around: home)) }
        guard let locations = latest?.locations, !locations.isEmpty else { return nil }
        let name = Array(RawPath.name(of: image))
        let stem = Array(name[..<(name.lastIndex(of: RawPath.dot) ?? name.endIndex)])
        for location in locations {
            // OCR-D names its files after their folders.
            let renamed: [[UInt8]] = location.names.map { [stem.replacing($0.images, with: $0.own)] } ?? []
            for ending in location.endings {
                for start in [name, stem] + renamed {
                    if let found = examine(RawPath.join(location.folder, start + Self.endings[ending])) { return found }
                }
            }
        }
        return nil
    }

    /// The folder itself, the folders of OCR in it, and those beside a folder of images that it is in.
    private mutating func locations(around home: [UInt8]) -> [Location] {
        var locations: [Location] = readings(in: home).map { Location(folder: RawPath.join(home, $0)) }
        // In a bucket, any x.xml looks like OCR.
        locations.insert(Location(folder: home), at: home.first == RawPath.slash ? 0 : locations.count)
        var folder: [UInt8] = home
        for _ in 0..<Self.levelLimit where folder.count > 1 {
            let (parent, name): ([UInt8], [UInt8]) = (RawPath.folder(of: folder), Array(RawPath.name(of: folder)))
            defer { folder = parent }
            guard Self.isNamedLikeImages(folder) else { continue }
            // "images-1851" does not belong to "alto-1850".
            for other in readings(in: parent) where Self.number(in: other) == Self.number(in: name) {
                let sibling: [UInt8] = RawPath.join(parent, other) + home.dropFirst(folder.count)
                locations.append(Location(folder: sibling, names: (name, other)))
            }
        }
        for index in locations.indices {
            locations[index].endings = facts(of: locations[index].folder).endings.sorted()
        }
        return locations.filter { !$0.endings.isEmpty }
    }

    /// Its digits, apart from those of "jp2", "alto4" and the like.
    private static func number(in name: [UInt8]) -> [UInt8] {
        let digits: [UInt8] = name.filter { (0x30...0x39).contains($0) }
        return digits.count == 1 && (name.count < 6 || !name.contains { "-_ ".utf8.contains($0) }) ? [] : digits
    }

    private mutating func readings(in folder: [UInt8]) -> [[UInt8]] {
        let ranked: [(rank: Int, name: [UInt8])] = facts(of: folder).readings.map { (Self.rank(of: $0) ?? .max, $0) }
        return ranked.sorted { $0.rank != $1.rank ? $0.rank < $1.rank : $0.name.lexicographicallyPrecedes($1.name) }
            .prefix(Self.readingLimit).map(\.name)
    }

    private mutating func facts(of path: [UInt8]) -> Folder {
        if let known = folders[path] { return known }
        var folder = Folder()
        guard path.first == RawPath.slash else { return folder }
        list(path) { name, mayBeFolder in
            folder.nameCount += 1
            folder.endings.formUnion(Self.endings(of: name))
            if mayBeFolder, !name.contains(RawPath.dot), Self.rank(of: name) != nil { folder.readings.insert(name) }
        }
        if folders.count >= Self.memoryLimit { folders = [:] }
        folders[path] = folder
        return folder
    }
}
