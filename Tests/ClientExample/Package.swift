// swift-tools-version: 6.2
import PackageDescription

/// The git URL of ocr-cluster, and the commit to use.
let (url, revision) = (Context.environment["CLIENT_URL"] ?? "", Context.environment["CLIENT_REVISION"] ?? "main")

let package = Package(
    name: "example",
    dependencies: [.package(url: url, revision: revision)],
    targets: [.executableTarget(name: "example", dependencies: [.product(name: "OCRClient", package: "ocr-cluster")])]
)
