// Which transcription belongs to which image (docs/guides/cost.md#measure-accuracy-on-your-own-pages).

import ClusterModel
import Results
import Submission
import SystemPackage
import SystemSupport

/// Pairs the files below a folder with images. Call `offer` for each image, then `pairs` once.
struct TruthFolder {
    private struct File {
        let path: String
        /// Of its absolute path, as keys.
        let parts: [Substring]
        /// Among the transcriptions of one page, the least is used.
        let order: [Int]
        /// Whether its page has a transcription that is preferred.
        var isSpare: Bool = false
        /// The image that fits best, and how well.
        var image: (value: PlanImage, rank: [Int])?
        /// Another image that fits as well.
        var rival: PlanImage?
    }

    private let root: String
    private var files: [File] = []
    /// Indices into `files`, by the path below the folder without its extension.
    private var byPath: [String: Int] = [:]
    /// The same by the last component alone.
    private var byName: [Substring: [Int]] = [:]
    /// The same by the image that a file names, without its extension.
    private var byImage: [Substring: [Int]] = [:]
    private var entryCount: Int = 0
    /// The files that could not be paired.
    private(set) var loneImages = NameSample(nameLimit: loneNameLimit)
    private(set) var loneTranscriptions = NameSample(nameLimit: loneNameLimit)

    /// Where a page has several transcriptions, the first ending wins.
    private static let endings: [String] = [
        ".gt.txt", ".txt", ".alto.xml", ".page.xml", ".gt.xml", ".xml", ".alto", ".hocr", ".hocr.html", ".html",
    ]
    /// What precedes the name of the image in PAGE, ALTO and hOCR, within so many bytes.
    private static let imageMarks: [String] = ["imagefilename=", "filename>", "'image "]
    private static let headByteCount: Int = 8 << 10
    private static let entryLimit: Int = 1_000_000
    /// Also ends a cycle of links.
    private static let depthLimit: Int = 16
    private static let loneNameLimit: Int = 10_000
    private static let namedErrorCount: Int = 20
    private static let namingHint: String =
        "name the transcription of scan.tif scan.txt, scan.tif.txt or scan.gt.txt, or scan.xml or scan.hocr; "
        + "if several folders have the same format, specify one of them"

    /// Lists a folder. Blocks.
    init(_ path: String) throws {
        root = path.count > 1 && path.hasSuffix("/") ? String(path.dropLast()) : path
        try list([])
        guard !files.isEmpty else {
            throw OperationError("\(HumanText.printable(root)) has no .txt, .xml or .hocr files", hint: Self.namingHint)
        }
    }

    private static func key(_ name: String) -> String { name.normalised(.nfc).lowercased() }

    private static func parts(of path: String) -> [Substring] { key(path).split { $0 == "/" || $0 == "\\" } }

    private static func stem(_ name: Substring) -> Substring { name[..<(name.lastIndex(of: ".") ?? name.endIndex)] }

    private static func image(namedIn head: String) -> Substring? {
        guard let mark = imageMarks.lazy.compactMap({ head.firstRange(of: $0) }).first else { return nil }
        return head[mark.upperBound...].split(maxSplits: 1, whereSeparator: "\"'<".contains).first.flatMap {
            parts(of: String($0)).last
        }
    }

    private mutating func list(_ folders: [String]) throws {
        let folder: String = ([root] + folders).joined(separator: "/")
        let names: [String]
        do throws(Errno) { names = try Files.names(in: folder).filter { !$0.hasPrefix(".") }.sorted() } catch {
            throw OperationError(
                "the folder \(HumanText.printable(folder)) cannot be read: \(error.reason)",
                hint: "--truth takes a local folder of transcriptions")
        }
        entryCount += names.count
        guard entryCount <= Self.entryLimit, folders.count <= Self.depthLimit else {
            throw OperationError(
                "\(HumanText.printable(root)) has more than \(Self.entryLimit) files or \(Self.depthLimit) levels",
                hint: "specify a folder that has only the transcriptions")
        }
        var found: [(name: String, ending: Int)] = []
        for name in names {
            if FileStatus("\(folder)/\(name)")?.isFolder == true {
                try list(folders + [name])
            } else if let ending = Self.endings.firstIndex(where: Self.key(name).hasSuffix) {
                found.append((name, ending))
            } else if !ImageFormat.hasExtension(Array(name.utf8)) {
                loneTranscriptions.add("\(folder)/\(name)")
            }
        }
        for (name, ending) in found.sorted(by: { $0.ending < $1.ending }) {
            let stem: Substring = Self.key(name).dropLast(Self.endings[ending].count)
            let (below, path) = ((folders.map(Self.key) + [String(stem)]).joined(separator: "/"), "\(folder)/\(name)")
            if byPath[below] == nil { byPath[below] = files.count }
            byName[stem, default: []].append(files.count)
            let isText: Bool = Self.endings[ending].hasSuffix(".txt")
            let bytes: [UInt8]? = isText ? nil : try? Files.read(path, upTo: Self.headByteCount, options: .nonBlocking)
            let head: String = String(decoding: bytes ?? [], as: UTF8.self).lowercased()
            if let image = Self.image(namedIn: head) { byImage[Self.stem(image), default: []].append(files.count) }
            // A workspace may also hold the output of OCR, and an export's ALTO is derived from its PAGE.
            let isTruth: Bool = below.split { !$0.isLetter }.contains { $0 == "gt" || $0.hasSuffix("truth") }
            let order: [Int] = [isTruth ? 0 : 1, ending, head.contains("pcgts") ? 0 : 1]
            files.append(File(path: path, parts: Self.parts(of: DataDirectories.absolute(path)), order: order))
        }
    }

    /// The files that fit an image, and how well. In that order, they are those that its METS file lists, the one whose
    /// path below the folder is the longest end of the image's path, those with its name, and those that name it.
    private func candidates(for image: PlanImage) -> (indices: [Int], rank: [Int]) {
        let parts: [Substring] = Self.parts(of: image.source.text)
        guard let name = parts.last else { return ([], []) }
        let listed: [(indices: [Int], shared: Int)] = image.companions.map(Self.parts).compactMap { listed in
            guard let name = listed.last, let ending = Self.endings.first(where: name.hasSuffix) else { return nil }
            let named: [Int] = byName[name.dropLast(ending.count), default: []].filter { files[$0].parts.last == name }
            return named.isEmpty ? nil : nearest(named, to: parts + listed)
        }
        if let shared = listed.map(\.shared).max() { return (Set(listed.flatMap(\.indices)).sorted(), [3, shared]) }
        var names: [Substring] = [name, Self.stem(name)]
        // The line images of OCRopus and tesstrain: 0001.bin.png belongs to 0001.gt.txt.
        if [".bin", ".nrm"].contains(where: names[1].hasSuffix) { names.append(names[1].dropLast(4)) }
        for depth in (0..<min(parts.count, Self.depthLimit + 1)).reversed() {
            for (nameIndex, name) in names.enumerated() {
                let path: String = (parts.dropLast().suffix(depth) + [name]).joined(separator: "/")
                if let index = byPath[path] { return ([index], [2, depth, -nameIndex]) }
            }
        }
        let named: [Int] = names.flatMap { byName[$0] ?? [] }
        let (indices, shared) = nearest(named.isEmpty ? byImage[names[1]] ?? [] : named, to: parts)
        return (indices, [named.isEmpty ? 0 : 1, shared])
    }

    /// The files that have most of their folders' names in common with a path, and how many.
    private func nearest(_ indices: [Int], to path: [Substring]) -> (indices: [Int], shared: Int) {
        let counts: [Int] = indices.map { files[$0].parts.dropLast().count(where: path.contains) }
        let most: Int = counts.max() ?? 0
        return (zip(indices, counts).filter { $1 == most }.map(\.0), most)
    }

    /// Whether some file fits an image.
    func has(_ image: PlanImage) -> Bool { preferred(candidates(for: image).indices) != nil }

    /// Nil also if two are of the same kind, because they may be of different pages.
    private func preferred(_ indices: [Int]) -> Int? {
        let first: Int? = indices.min { files[$0].order.lexicographicallyPrecedes(files[$1].order) }
        return first.flatMap { first in indices.count { files[$0].order == files[first].order } == 1 ? first : nil }
    }

    mutating func offer(_ image: PlanImage) {
        let (indices, rank) = candidates(for: image)
        guard let index = preferred(indices) else { return loneImages.add(image.source.text) }
        for other in indices where other != index { files[other].isSpare = true }
        guard let earlier = files[index].image else { return files[index].image = (image, rank) }
        guard earlier.value.source != image.source else { return }
        let isBetter: Bool = earlier.rank.lexicographicallyPrecedes(rank)
        loneImages.add((isBetter ? earlier.value : image).source.text)
        if isBetter { (files[index].image, files[index].rival) = ((image, rank), nil) }
        if rank == earlier.rank { files[index].rival = image }
    }

    /// A sample of the images that have a transcription. Throws for a file that cannot be read or fits several. Blocks.
    ///
    /// - Parameter warn: is told of spare files, guessed encodings, and characters without a standard meaning.
    mutating func pairs(limit: Int, warn: (String) -> Void) throws -> [(image: PlanImage, truth: Transcription)] {
        var sample = PlanSample<(image: PlanImage, path: String)>(limit: limit)
        for file in files {
            guard let image = file.image?.value else {
                if !file.isSpare { loneTranscriptions.add(file.path) }
                continue
            }
            if let rival = file.rival {
                throw OperationError(
                    HumanText.printable("\(file.path) fits both \(image.source.text) and \(rival.source.text)"),
                    hint: "put the transcriptions in subfolders named like those of the images, or keep the image's "
                        + "extension in the name: scan.tif.txt")
            }
            sample.add((image, file.path))
        }
        guard sample.count > 0 else {
            let (image, file): (String, String) = (loneImages.names.first ?? "", files[0].path)
            throw OperationError(
                HumanText.printable("no image has a transcription: the names are like \(image) and \(file)"),
                hint: Self.namingHint)
        }
        if let spare = files.first(where: { $0.isSpare && $0.image == nil }) {
            warn("some pages have several transcriptions; those like \(HumanText.printable(spare.path)) are not used")
        }
        var (pairs, problems): ([(image: PlanImage, truth: Transcription)], [String]) = ([], [])
        for (image, path) in sample.elements {
            do throws(SubmissionError) {
                let truth = try Transcription(path: Array(path.utf8))
                if truth.isGuessed { warn("\(HumanText.printable(path)) is not UTF-8, and was read as Windows-1252") }
                if let scalar = truth.pages.joined().unicodeScalars.first(where: {
                    $0.properties.generalCategory == .privateUse
                }) {
                    warn(
                        "\(HumanText.printable(path)) has private-use characters, such as "
                            + "U+\(String(scalar.value, radix: 16, uppercase: true)), which count as errors: spell them out"
                    )
                }
                pairs.append((image, truth))
            } catch {
                problems.append(HumanText.printable(error.message))
            }
        }
        guard problems.isEmpty else {
            let more: Int = problems.count - Self.namedErrorCount
            throw OperationError(
                (problems.prefix(Self.namedErrorCount) + (more > 0 ? ["and \(more) more"] : [])).joined(
                    separator: "; "),
                hint: "correct or remove \(problems.count == 1 ? "this transcription" : "these transcriptions")")
        }
        return pairs
    }
}
