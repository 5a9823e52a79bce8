// Pages that a test draws with PDF operators, and their results through the client library.

import ClusterModel
import Foundation
import OCRClient
import PageFiles
import Results
import Testing

/// A suite that recognises such pages on the shared node.
protocol DrawnPages {}

extension DrawnPages {
    /// A PDF of one page, with Helvetica as /F. `annotation` is object 5. `objects` follow it, and `/I Do` draws the first.
    func pdf(
        _ content: String, size: String = "288 72", page: String = "", font: String = "", catalog: String = "",
        annotation: String? = nil, objects: [String] = []
    ) -> [UInt8] {
        let annotations = annotation == nil ? "" : "/Annots[5 0 R]"
        let fonts = "/Font<</F<</Type/Font/Subtype/Type1\(font)/BaseFont/Helvetica>>>>"
        let resources = "/Resources<<\(fonts)\(content.contains("/I Do") ? "/XObject<</I 6 0 R>>" : "")>>"
        let first: [String] = [
            "<</Type/Catalog/Pages 2 0 R\(catalog)>>", "<</Type/Pages/Kids[3 0 R]/Count 1>>",
            "<</Type/Page/Parent 2 0 R/MediaBox[0 0 \(size)]/Contents 4 0 R\(page)\(annotations)\(resources)>>",
            stream(content), annotation ?? "null",
        ]
        return PDFBuilder.document(first + objects)
    }

    /// A stream object with further dictionary entries.
    func stream(_ content: String, _ keys: String = "") -> String {
        "<<\(keys)/Length \(content.utf8.count)>>\nstream\n\(content)\nendstream"
    }

    /// The page of each file. All must succeed.
    func pages(of files: [[UInt8]], _ options: [String: String] = [:]) async throws -> [PageResult] {
        let (node, batch) = (try SharedNode.working, "\(UUID())")
        let paths: [String] = files.indices.map { "\(node.directory)/\(batch)-\($0)" }
        for (file, path) in zip(files, paths) { try Data(file).write(to: URL(filePath: path)) }
        let cluster = OCRCluster(dataDirectory: node.dataDirectory)
        try await cluster.submit(paths, batch: batch, options: options)
        #expect(try await cluster.wait(batch: batch).verdict <= .damaged)
        return try await cluster.withNode { admin in
            var pages: [PageResult] = []
            for path in paths {
                let shown = try await admin.show(JobTarget(source: Array(path.utf8)), in: batch)
                pages.append(try #require(shown.first?.records.first?.result?.pages.first))
            }
            return pages
        }
    }
}

extension PageResult {
    /// Whether its remark contains a text.
    func remarks(on subject: String) -> Bool { notes.remark?.contains(subject) == true }
}
