// swift-tools-version: 6.2
import PackageDescription

/// Settings of every Swift target: Swift 6 language mode comes with the tools version. Warnings are errors in our own
/// targets, and only in debug builds: a newer compiler's warnings must not fail a user's release build.
let strict: [SwiftSetting] = [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .treatAllWarnings(as: .error, .when(configuration: .debug)),
]

/// Optimised in debug builds, too: what tests give much to do, and tests that do much themselves. They would take some ten
/// times as long.
let optimised = strict + [.unsafeFlags(["-O"], .when(configuration: .debug))]

/// The HTTP client of the machine's cloud and of object storage.
let httpClient = Target.Dependency.product(name: "AsyncHTTPClient", package: "async-http-client")

/// Leptonica 1.83 renamed its library from `lept`. Earlier versions install it under both names.
let leptonica: LinkerSetting = .linkedLibrary("leptonica")

/// What browsers load from a node; Sources/Dashboard/Serving/StaticFile.swift gives them out.
let webFiles = [
    "shell.html", "login.html", "style.css", "icon.svg", "main.js", "dom.js", "ask.js", "overview.js", "batch.js",
    "page.js", "lists.js", "nodes.js", "review.js",
]

let package = Package(
    name: "ocr-cluster",
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser.git", exact: "1.8.2"),
        .package(url: "https://github.com/apple/swift-log.git", exact: "1.16.2"),
        .package(url: "https://github.com/apple/swift-nio.git", exact: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-ssl.git", exact: "2.37.6"),
        .package(url: "https://github.com/apple/swift-crypto.git", exact: "4.5.2"),
        .package(url: "https://github.com/apple/swift-asn1.git", exact: "1.7.4"),
        .package(url: "https://github.com/apple/swift-certificates.git", exact: "1.21.1"),
        .package(url: "https://github.com/apple/swift-protobuf.git", exact: "1.39.0"),
        .package(url: "https://github.com/apple/swift-http-types.git", exact: "1.8.0"),
        .package(url: "https://github.com/groue/GRDB.swift.git", exact: "7.10.0"),
        .package(url: "https://github.com/hummingbird-project/hummingbird.git", exact: "2.28.1"),
        .package(url: "https://github.com/swift-server/async-http-client.git", exact: "1.37.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle.git", exact: "2.13.0"),
        .package(url: "https://github.com/grpc/grpc-swift-2.git", exact: "2.4.3"),
        .package(url: "https://github.com/grpc/grpc-swift-nio-transport.git", exact: "2.9.2"),
        .package(url: "https://github.com/grpc/grpc-swift-protobuf.git", exact: "2.4.1"),
        .package(url: "https://github.com/LebJe/TOMLKit.git", exact: "0.6.0"),
    ],
    targets: [
        // Cores and the model: standard library only.
        .target(name: "ClusterModel", swiftSettings: optimised),

        .target(name: "Membership", dependencies: ["ClusterModel"], swiftSettings: optimised),
        .target(name: "Coordination", dependencies: ["ClusterModel"], swiftSettings: optimised),
        .target(
            name: "NodeCore", dependencies: ["ClusterModel", "Coordination", "Membership"], swiftSettings: optimised),

        // Optimised in debug builds, too: what it replaces is.
        .target(
            name: "CFastEngine", cxxSettings: [.unsafeFlags(["-O2"], .when(configuration: .debug))],
            linkerSettings: [.linkedLibrary("tesseract"), leptonica, .linkedLibrary("m")]),
        .target(
            name: "CTesseract", dependencies: ["CFastEngine"],
            linkerSettings: [
                .linkedLibrary("tesseract"), leptonica, .linkedLibrary("tiff"), .linkedLibrary("jpeg"),
                .linkedLibrary("webp"), .linkedLibrary("z"),
            ]),
        .target(
            name: "CPoppler",
            linkerSettings: [.linkedLibrary("poppler-cpp"), .linkedLibrary("qpdf"), .linkedLibrary("z")]),
        .target(
            name: "OCR",
            dependencies: [
                "ClusterModel", "CPoppler", "CTesseract", .product(name: "Crypto", package: "swift-crypto"),
            ],
            swiftSettings: optimised),

        .target(name: "CWorkerSandbox"),
        .target(name: "WorkerPool", dependencies: ["ClusterModel", "CWorkerSandbox"], swiftSettings: optimised),

        .target(
            name: "SearchWords", dependencies: [.product(name: "GRDBSQLite", package: "GRDB.swift")],
            swiftSettings: optimised),
        .target(
            name: "Ledger",
            dependencies: [
                "ClusterModel", "SearchWords",
                .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "GRDB", package: "GRDB.swift"),
                .product(name: "GRDBSQLite", package: "GRDB.swift"),
            ],
            swiftSettings: optimised),
        .target(
            name: "Wire",
            dependencies: [
                "CZstandard", "ClusterModel",
                .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "GRPCCore", package: "grpc-swift-2"),
                .product(name: "GRPCProtobuf", package: "grpc-swift-protobuf"),
                .product(name: "SwiftProtobuf", package: "swift-protobuf"),
            ],
            swiftSettings: optimised),
        .target(
            name: "Simulator", dependencies: ["ClusterModel", "Coordination", "Ledger", "Membership", "NodeCore"],
            swiftSettings: optimised),
        .executableTarget(
            name: "simulate",
            dependencies: [
                "ClusterModel", "Coordination", "Membership", "Simulator",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ],
            swiftSettings: strict),
        .target(
            name: "Transport",
            dependencies: [
                "ClusterModel", "Wire",
                .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "GRPCCore", package: "grpc-swift-2"),
                .product(name: "GRPCNIOTransportHTTP2", package: "grpc-swift-nio-transport"),
                .product(name: "GRPCProtobuf", package: "grpc-swift-protobuf"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "NIOTLS", package: "swift-nio"),
                .product(name: "SwiftASN1", package: "swift-asn1"),
                .product(name: "SwiftProtobuf", package: "swift-protobuf"),
                .product(name: "X509", package: "swift-certificates"),
            ],
            swiftSettings: strict),
        .target(name: "CBuildCommit"),
        .target(name: "CSystemSupport"),
        .target(name: "SystemSupport", dependencies: ["CSystemSupport", "ClusterModel"], swiftSettings: optimised),
        .target(name: "CHeap"),
        .target(name: "CMemoryFile"),
        .target(
            name: "CloudMetadata",
            dependencies: [
                "ClusterModel", httpClient,
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
            ],
            swiftSettings: strict),
        .target(
            name: "ObjectStorage",
            dependencies: [
                "CloudMetadata", "ClusterModel", httpClient,
                .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
            ],
            swiftSettings: strict),
        .target(
            name: "Readers",
            dependencies: [
                "CWorkerSandbox", "CloudMetadata", "ClusterModel", "ObjectStorage", "SystemSupport", "WorkerPool",
                httpClient,
                .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
            ],
            // Part of the binary, which is all that a machine needs.
            resources: [
                .embedInCode("Paddle/paddle_reader.py"), .embedInCode("Paddle/reading_order.py"),
                .embedInCode("Paddle/line_protocol.py"), .embedInCode("Paddle/requirements.txt"),
            ],
            swiftSettings: strict),
        .target(
            name: "ImageSources",
            dependencies: [
                "CMemoryFile", "ClusterModel", "SystemSupport", .product(name: "Crypto", package: "swift-crypto"),
            ],
            swiftSettings: optimised),
        .target(
            name: "Dashboard",
            dependencies: [
                .product(name: "HTTPTypes", package: "swift-http-types"),
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "HummingbirdCore", package: "hummingbird"),
                .product(name: "HummingbirdTLS", package: "hummingbird"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            // Inside the binary: a node is one file.
            resources: webFiles.map { .embedInCode("Web/\($0)") }, swiftSettings: strict),
        .target(
            name: "NodeRuntime",
            dependencies: [
                "CBuildCommit",
                "CFolderFacts", "CHeap", "CloudMetadata", "ClusterModel", "Coordination", "Dashboard", "ImageSources",
                "Ledger", "Membership", "NodeCore", "OCR", "ObjectStorage", "Readers", "Results", "Submission",
                "SystemSupport", "Transport", "Wire", "WorkerPool",
                .product(name: "GRPCCore", package: "grpc-swift-2"),
                .product(name: "GRPCNIOTransportHTTP2", package: "grpc-swift-nio-transport"),
                .product(name: "Logging", package: "swift-log"),
            ],
            swiftSettings: strict),
        .target(
            name: "ClusterConfiguration",
            dependencies: ["ClusterModel", .product(name: "TOMLKit", package: "TOMLKit")],
            swiftSettings: strict),
        .target(name: "CFolderFacts"),
        .target(name: "CFolderSync"),
        .target(name: "CInflate", linkerSettings: [.linkedLibrary("z")]),
        .target(name: "CQpdf", linkerSettings: [.linkedLibrary("qpdf")]),
        .target(name: "CZstandard", linkerSettings: [.linkedLibrary("zstd")]),
        .target(
            name: "Submission", dependencies: ["CFolderFacts", "CInflate", "ClusterModel", "SystemSupport"],
            swiftSettings: optimised),
        .target(
            name: "Results",
            dependencies: [
                "CFolderSync", "CQpdf", "CZstandard", "ClusterModel", "SearchWords", "Wire",
                .product(name: "GRDB", package: "GRDB.swift"),
                .product(name: "Crypto", package: "swift-crypto"),
            ],
            swiftSettings: optimised),
        .executableTarget(
            name: "node",
            dependencies: [
                "CWorkerSandbox", "CloudMetadata", "ClusterModel", "ClusterConfiguration", "Dashboard", "NodeRuntime",
                "OCR", "ObjectStorage", "Readers", "Results", "Submission", "Transport", "Wire", "WorkerPool",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "GRPCCore", package: "grpc-swift-2"),
                .product(name: "GRPCNIOTransportHTTP2", package: "grpc-swift-nio-transport"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "SwiftProtobuf", package: "swift-protobuf"),
            ],
            swiftSettings: strict),

        // Measurements.
        .executableTarget(
            name: "bench-engine",
            dependencies: [
                "ClusterModel", "Coordination", "Ledger", "NodeRuntime", "Wire",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ],
            path: "Benchmarks/bench-engine", swiftSettings: strict),
        .executableTarget(
            name: "bench-cluster",
            dependencies: [
                "ClusterModel", "NodeRuntime", "OCR", "Wire", "WorkerPool",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "GRPCCore", package: "grpc-swift-2"),
                .product(name: "GRPCNIOTransportHTTP2", package: "grpc-swift-nio-transport"),
                .product(name: "Logging", package: "swift-log"),
            ],
            path: "Benchmarks/bench-cluster", swiftSettings: strict),
        .executableTarget(
            name: "ledger-bench", dependencies: ["ClusterModel", "Ledger"], path: "Benchmarks/ledger-bench",
            swiftSettings: strict),

        .executableTarget(
            name: "compare-engine", dependencies: ["CFastEngine"], path: "Benchmarks/compare-engine",
            linkerSettings: [.linkedLibrary("tesseract"), leptonica]),
        .executableTarget(name: "bare-loop", linkerSettings: [.linkedLibrary("tesseract"), leptonica]),

        // Tests and the programs that they start.
        .target(name: "CHostileProbe", path: "Tests/CHostileProbe"),
        .executableTarget(
            name: "engine-faults", dependencies: ["CFastEngine"], path: "Tests/engine-faults",
            cxxSettings: [.headerSearchPath("../../Sources/CFastEngine")],
            linkerSettings: [.linkedLibrary("tesseract"), leptonica]),
        .executableTarget(
            name: "engine-probes", dependencies: ["CFastEngine"], path: "Tests/engine-probes",
            cxxSettings: [.headerSearchPath("../../Sources/CFastEngine")],
            linkerSettings: [.linkedLibrary("tesseract"), leptonica]),
        .executableTarget(
            name: "worker-fixture", dependencies: ["CHostileProbe", "ClusterModel", "WorkerPool"],
            path: "Tests/worker-fixture", swiftSettings: strict),
        .target(
            name: "LedgerWorkload", dependencies: ["ClusterModel", "Ledger"], path: "Tests/LedgerWorkload",
            swiftSettings: strict),
        .executableTarget(
            name: "ledger-crasher", dependencies: ["ClusterModel", "Ledger", "LedgerWorkload"],
            path: "Tests/ledger-crasher", swiftSettings: strict),
        .target(
            name: "WireDecoders",
            dependencies: [
                "ClusterModel", "Wire", .product(name: "SwiftProtobuf", package: "swift-protobuf"),
            ],
            path: "Fuzz/Decoders", swiftSettings: strict),
        .target(
            name: "MetadataFixture",
            dependencies: [
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ],
            path: "Tests/MetadataFixture", swiftSettings: strict),
        .testTarget(
            name: "CloudMetadataTests", dependencies: ["CloudMetadata", "ClusterModel", "MetadataFixture"],
            swiftSettings: strict),
        .testTarget(
            name: "ObjectStorageCredentialsTests",
            dependencies: ["CloudMetadata", "ClusterModel", "MetadataFixture", "ObjectStorage"],
            swiftSettings: strict),
        .target(name: "PageFiles", path: "Tests/PageFiles", swiftSettings: strict),
        .testTarget(name: "ClusterModelTests", dependencies: ["ClusterModel"], swiftSettings: strict),
        .testTarget(
            name: "CoordinationTests", dependencies: ["ClusterModel", "Coordination", "Ledger"],
            swiftSettings: optimised),
        .testTarget(name: "MembershipTests", dependencies: ["ClusterModel", "Membership"], swiftSettings: optimised),
        .testTarget(
            name: "SimulatorTests",
            dependencies: ["ClusterModel", "Coordination", "Membership", "NodeCore", "Simulator", "simulate"],
            exclude: ["Scenarios"], swiftSettings: strict),
        .testTarget(
            name: "TransportTests",
            dependencies: [
                "ClusterModel", "Transport", "Wire", .product(name: "GRPCCore", package: "grpc-swift-2"),
                .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "SwiftASN1", package: "swift-asn1"),
                .product(name: "X509", package: "swift-certificates"),
            ],
            swiftSettings: strict),
        .target(
            name: "NodeObservation",
            dependencies: [
                "Results", "Wire", .product(name: "GRPCCore", package: "grpc-swift-2"),
                .product(name: "GRPCNIOTransportHTTP2", package: "grpc-swift-nio-transport"),
            ],
            path: "Tests/NodeObservation", swiftSettings: strict),
        .testTarget(
            name: "ClusterTests", dependencies: ["ClusterModel", "NodeObservation", "node"], swiftSettings: strict),
        .testTarget(
            name: "SearchWordsTests",
            dependencies: ["SearchWords", .product(name: "GRDBSQLite", package: "GRDB.swift")], swiftSettings: strict),
        .testTarget(
            name: "LedgerTests",
            dependencies: [
                "ClusterModel", "Ledger", "LedgerWorkload", "ledger-crasher",
                .product(name: "GRDB", package: "GRDB.swift"),
                .product(name: "GRDBSQLite", package: "GRDB.swift"),
            ],
            swiftSettings: optimised),
        .testTarget(
            name: "ClusterConfigurationTests", dependencies: ["ClusterModel", "ClusterConfiguration"],
            swiftSettings: strict),
        .testTarget(
            name: "OCRTests",
            dependencies: [
                "ClusterModel", "OCR", "PageFiles", "bare-loop", "compare-engine", "engine-faults",
                "engine-probes", .product(name: "Crypto", package: "swift-crypto"),
            ],
            swiftSettings: strict),
        .testTarget(
            name: "WorkerPoolTests", dependencies: ["ClusterModel", "WorkerPool", "worker-fixture"],
            swiftSettings: strict),
        .testTarget(
            name: "WireTests",
            dependencies: [
                "ClusterModel", "Wire", "WireDecoders",
                .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "GRPCCore", package: "grpc-swift-2"),
                .product(name: "SwiftProtobuf", package: "swift-protobuf"),
            ],
            swiftSettings: optimised),
        .testTarget(
            name: "ImageSourcesTests",
            dependencies: ["CMemoryFile", "ClusterModel", "ImageSources"],
            swiftSettings: optimised),
        .testTarget(
            name: "ObjectStorageTests",
            dependencies: [
                "ClusterModel", "MetadataFixture", "ObjectStorage", .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
            ],
            swiftSettings: strict),
        .testTarget(
            name: "ReadersTests", dependencies: ["ClusterModel", "MetadataFixture", "ObjectStorage", "Readers"],
            swiftSettings: strict),
        .testTarget(name: "SubmissionTests", dependencies: ["ClusterModel", "Submission"], swiftSettings: optimised),
        .testTarget(
            name: "ResultsTests",
            dependencies: ["ClusterModel", "Results", "Wire", .product(name: "GRDB", package: "GRDB.swift")],
            swiftSettings: optimised),
        .testTarget(
            name: "NodeTests",
            dependencies: [
                "CloudMetadata", "ClusterModel", "ClusterConfiguration", "Coordination", "Dashboard", "ImageSources",
                "Membership", "MetadataFixture", "NodeCore", "NodeObservation", "NodeRuntime", "ObjectStorage",
                "PageFiles",
                "Readers", "Results", "SystemSupport", "Transport", "Wire", "WorkerPool", "bare-loop", "bench-cluster",
                "node",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "HTTPTypes", package: "swift-http-types"),
                .product(name: "HummingbirdTesting", package: "hummingbird"),
                .product(name: "NIOCore", package: "swift-nio"),
            ],
            swiftSettings: strict),
        .testTarget(
            name: "DashboardTests",
            dependencies: [
                "Dashboard", .product(name: "HTTPTypes", package: "swift-http-types"),
                .product(name: "Hummingbird", package: "hummingbird"),
                .product(name: "HummingbirdTesting", package: "hummingbird"),
                .product(name: "NIOCore", package: "swift-nio"),
            ],
            swiftSettings: strict),
        .testTarget(name: "TidyTests", dependencies: ["ClusterModel"], swiftSettings: optimised),
    ]
)

// The fuzzer's program has no `main` of its own: only `scripts/fuzz.sh` builds it, with libFuzzer's.
if Context.environment["OCR_FUZZ"] != nil {
    package.targets.append(
        .executableTarget(
            name: "fuzz-wire", dependencies: ["ClusterModel", "WireDecoders"], path: "Fuzz/fuzz-wire",
            swiftSettings: strict))
}
