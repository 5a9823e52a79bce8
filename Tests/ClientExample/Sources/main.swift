// Recognises a file or folder, and searches it: example DATA_DIR SOURCE

import OCRClient

let cluster = OCRCluster(dataDirectory: CommandLine.arguments[1])
do {
    try await cluster.submit([CommandLine.arguments[2]], batch: "letters", language: "eng")
    let state = try await cluster.wait(batch: "letters", timeout: .seconds(600))
    print(state.verdict.hasAllText ? "all pages were read" : "some pages are missing")
    try await cluster.results(batch: "letters") { file in
        print(file.source, file.verdict, file.problem ?? "")
        for page in file.pages { print(page.number, page.text) }
    }
    for hit in try await cluster.search("rainfall", batch: "letters").hits {
        print(hit.source, hit.snippet)
    }
} catch let error as OperationError where error.kind == .unavailable {
    fatalError("start a node first: \(error.message)")
}
