// The page models of one source in a folder that `run` has written, so that `search --from` knows confidences, alternatives
// and boxes. Each line of the file has the hash of a page's text and its model in Base64, so an edited page has no model.

import ClusterModel
internal import FoundationEssentials
import SystemSupport

struct FolderModels {
    static let hiddenFolder: String = ".ocr-pages"

    private(set) var bytes: [UInt8] = []

    /// Pages beyond the limit of a text are searched without their models.
    mutating func add(_ pages: [PageResult]) {
        for page in pages where !page.model.isEmpty && !page.text.isEmpty && bytes.count < Limits.segmentByteCount {
            bytes += "\(InventoryHash.of(page.text.utf8)) \(Data(page.model).base64EncodedString())\n".utf8
        }
    }

    /// Gives pages the models that a file has for their texts. They can be searched without, so the file may be missing.
    static func restore(_ pages: inout [PageResult], from path: String) {
        var models: [UInt64: [UInt8]] = [:]
        for line in ((try? Files.read(path, upTo: Limits.segmentByteCount)) ?? []).split(separator: 0x0A) {
            guard let space = line.firstIndex(of: 0x20),
                let hash = UInt64(String(decoding: line[..<space], as: UTF8.self))
            else { continue }
            models[hash] = Data(base64Encoded: Data(line[(space + 1)...])).map(Array.init)
        }
        for index in pages.indices { pages[index].model = models[InventoryHash.of(pages[index].text.utf8)] ?? [] }
    }
}
