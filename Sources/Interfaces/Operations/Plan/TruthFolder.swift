// Which transcription belongs to which image (docs/guides/cost.md#measure-accuracy-on-your-own-pages).

import ClusterModel
import Results
import Submission
import SystemPackage
import SystemSupport

/// The files that `--truth` could not pair.
package struct UnmatchedFiles: Sendable {
    package private(set) var count: Int = 0
    /// The first of them.
    package private(set) var names: [String] = []
    private static let nameLimit: Int = 10_000

    mutating func add(_ name: String) {
        count += 1
        if names.count < Self.nameLimit { names.append(name) }
    }
}

/// Pairs the files below a folder with images. Call `offer` for each image, then `pairs` once.
struct TruthFolder {
    private struct File {
        let path: String
        /// The image that fits best, and how well.
        var image: (value: PlanImage, rank: Int)?
        /// Another image that fits as well.
        var rival: PlanImage?
    }

    private let root: String
    private var files: [File] = []
    /// Indices into `files`, by the path below the folder without its extension.
    private var byPath: [String: Int] = [:]
    /// The same by the last component alone.
    private var byName: [String: [Int]] = [:]
    private var entryCount: Int = 0
    private(set) var loneImages = UnmatchedFiles()
    private(set) var loneTranscriptions = UnmatchedFiles()

    /// Where a page has several transcriptions, the first ending wins.
    private static let endings: [String] = [
        ".gt.txt", ".txt", ".alto.xml", ".page.xml", ".gt.xml", ".xml", ".alto", ".hocr", ".hocr.html", ".html",
    ]
    private static let entryLimit: Int = 1_000_000
    /// Also ends a cycle of links.
    private static let depthLimit: Int = 16
    private static let namedErrorCount: Int = 20
    private static let namingHint: String =
        "name the transcription of scan.tif scan.txt, scan.tif.txt or scan.gt.txt, or scan.xml or scan.hocr"

    /// Lists a folder. Blocks.
    init(_ path: String) throws {
        root = path.count > 1 && path.hasSuffix("/") ? String(path.dropLast()) : path
        try list([])
        guard !files.isEmpty else {
            throw OperationError("\(HumanText.printable(root)) has no .txt, .xml or .hocr files", hint: Self.namingHint)
        }
    }

    private static func key(_ name: String) -> String { name.normalised(.nfc).lowercased() }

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
            let stem = String(Self.key(name).dropLast(Self.endings[ending].count))
            let path: String = (folders.map(Self.key) + [stem]).joined(separator: "/")
            if byPath[path] == nil {
                byPath[path] = files.count
                byName[stem, default: []].append(files.count)
            }
            files.append(File(path: "\(folder)/\(name)"))
        }
    }

    /// The file whose path below the folder is the longest end of the image's path; else the only one with its name.
    private func match(_ image: PlanImage) -> (index: Int, rank: Int)? {
        let parts: [Substring] = Self.key(image.source.text).split(separator: "/")
        guard let name = parts.last else { return nil }
        var names: [Substring] = [name, name[..<(name.lastIndex(of: ".") ?? name.endIndex)]]
        // The line images of OCRopus and tesstrain: 0001.bin.png belongs to 0001.gt.txt.
        if [".bin", ".nrm"].contains(where: names[1].hasSuffix) { names.append(names[1].dropLast(4)) }
        for depth in (0..<min(parts.count, Self.depthLimit + 1)).reversed() {
            for (nameIndex, name) in names.enumerated() {
                let path: String = (parts.dropLast().suffix(depth) + [name]).joined(separator: "/")
                if let index = byPath[path] { return (index, 3 * depth + 3 - nameIndex) }
            }
        }
        return names.compactMap { byName[String($0)] }.first { $0.count == 1 }.map { ($0[0], 0) }
    }

    /// Whether some file fits an image.
    func has(_ image: PlanImage) -> Bool { match(image) != nil }

    mutating func offer(_ image: PlanImage) {
        guard let (index, rank) = match(image) else { return loneImages.add(image.source.text) }
        guard let earlier = files[index].image else { return files[index].image = (image, rank) }
        guard earlier.value.source != image.source else { return }
        loneImages.add((rank > earlier.rank ? earlier.value : image).source.text)
        if rank > earlier.rank { (files[index].image, files[index].rival) = ((image, rank), nil) }
        if rank == earlier.rank { files[index].rival = image }
    }

    /// A sample of the images that have a transcription. Throws for a file that cannot be read or fits several. Blocks.
    ///
    /// - Parameter warn: is told of files whose encoding was guessed, or that have characters without a standard meaning.
    mutating func pairs(limit: Int, warn: (String) -> Void) throws -> [(image: PlanImage, truth: Transcription)] {
        var sample = PlanSample<(image: PlanImage, path: String)>(limit: limit)
        for file in files {
            guard let image = file.image?.value else {
                loneTranscriptions.add(file.path)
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
