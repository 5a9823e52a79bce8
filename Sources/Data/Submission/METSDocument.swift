// The images of a METS document: for each page of its physical structure, the best of its files.

internal import ClusterModel
internal import SystemSupport

struct METSDocument {
    private struct File {
        let id: String
        /// Its file group, counted from the first; and how good that group's images are, best first.
        let group: Int
        let rank: Int
        let mediaType: String
        var location: [UInt8] = []

        var isImage: Bool {
            mediaType.isEmpty ? ImageFormat.hasExtension(location) : mediaType.hasPrefix("image/")
        }
    }

    /// A `div` of a structure map.
    private struct Division {
        let order: Int?
        let isPage: Bool
        var fileIDs: [String] = []
        var hasChildren: Bool = false
    }

    /// Words in the `USE` of file groups, from the best images to the worst. Other groups rank as "default".
    private static let uses: [[String]] = [
        ["master", "original", "archiv", "preservation"], ["max"], ["default"], ["min"], ["thumb", "teaser"],
    ]

    private var files: [File] = []
    /// The innermost divisions of each structure map.
    private var maps: [(isPhysical: Bool, leaves: [Division])] = []

    init(_ document: [UInt8], name: String) throws(SubmissionError) {
        var reader = XMLReader(document)
        var (group, rank, open) = (0, Self.rank(of: ""), [Division]())
        do throws(XMLReader.Malformed) {
            while let event = try reader.next() {
                switch event {
                case .start("fileGrp"): (group, rank) = (group + 1, Self.rank(of: try reader.attribute("USE") ?? ""))
                case .start("file"):
                    files.append(
                        File(
                            id: try reader.attribute("ID") ?? "", group: group,
                            rank: try reader.attribute("USE").map(Self.rank) ?? rank,
                            mediaType: try reader.attribute("MIMETYPE")?.lowercased() ?? ""))
                case .start("FLocat") where files.last?.location.isEmpty == true:
                    let (link, reference) = (try reader.attribute("href"), try reader.attribute("LOCREF"))
                    let location: String = link ?? reference ?? ""
                    files[files.count - 1].location = Self.source(location)
                case .start("structMap"): maps.append((try reader.attribute("TYPE")?.lowercased() == "physical", []))
                case .start("div"):
                    if !open.isEmpty { open[open.count - 1].hasChildren = true }
                    open.append(
                        Division(
                            order: try reader.attribute("ORDER").flatMap { Int($0) },
                            isPage: try reader.attribute("TYPE")?.lowercased() == "page"))
                case .start("fptr"), .start("area"):
                    if !open.isEmpty, let id = try reader.attribute("FILEID") {
                        open[open.count - 1].fileIDs.append(id)
                    }
                case .end("div"):
                    guard let division = open.popLast(), !maps.isEmpty, division.isPage || !division.hasChildren,
                        !open.contains(where: \.isPage)
                    else { continue }
                    maps[maps.count - 1].leaves.append(division)
                default: break
                }
            }
        } catch {
            throw SubmissionError("the METS file \(name) is not well-formed XML: \(error.text)")
        }
    }

    /// The image of each page, or none. Images of the best group that no page names come last.
    var pages: [[[UInt8]]] {
        let images: [File] = files.filter { $0.isImage && !$0.location.isEmpty }
        let byID: [String: File] = Dictionary(images.map { ($0.id, $0) }) { first, _ in first }
        func best(_ files: [File]) -> File? { files.min { ($0.rank, $0.group) < ($1.rank, $1.group) } }
        var leaves: [Division] = (maps.first(where: \.isPhysical) ?? maps.first)?.leaves ?? []
        if leaves.allSatisfy({ $0.order != nil }) { leaves.sort { $0.order ?? 0 < $1.order ?? 0 } }
        var named: Set<String> = []
        var pages: [[[UInt8]]] = []
        for leaf in leaves {
            let candidates: [File] = leaf.fileIDs.compactMap { byID[$0] }
            named.formUnion(leaf.fileIDs)
            if let top = best(candidates) {
                pages.append(candidates.filter { ($0.rank, $0.group) == (top.rank, top.group) }.map(\.location))
            } else if leaf.isPage {
                pages.append([])
            }
        }
        guard let top = best(images) else { return pages }
        return pages
            + images.filter { ($0.rank, $0.group) == (top.rank, top.group) && !named.contains($0.id) }.map {
                [$0.location]
            }
    }

    private static func rank(of use: String) -> Int {
        let use: String = use.lowercased()
        return uses.firstIndex { $0.contains { use.contains($0) } } ?? 2
    }

    /// Programs write relative paths as "file://./a.tif" or "file:a.tif".
    private static func source(_ location: String) -> [UInt8] {
        let location: String = location.trimmed
        let prefix: String? =
            location.hasPrefix("file:///") ? nil : ["file://", "file:"].first(where: location.hasPrefix)
        return Array(location.dropFirst(prefix?.count ?? 0).utf8)
    }
}
