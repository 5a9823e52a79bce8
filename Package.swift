// swift-tools-version: 6.2
import FoundationEssentials
import PackageDescription

/// Settings of every Swift target: Swift 6 language mode comes with the tools version. Warnings stay warnings, so that a
/// newer compiler cannot break a user's build. `make check` fails on them (scripts/check-build.py).
let strict: [SwiftSetting] = [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
]

/// Optimised in debug builds, too: what the simulator runs, and loops over every byte of text. Their tests would take ten times
/// as long. An optimised target takes five times as long to compile, so no other is.
let optimised: [SwiftSetting] = [.unsafeFlags(["-Osize"], .when(configuration: .debug))]

/// Targets whose own code bounds throughput. A release build optimises everything else for size (see scripts/build.sh); only a
/// frontend flag overrides that.
let hot = strict + [.unsafeFlags(["-Xfrontend", "-O"], .when(configuration: .release))]

/// Leptonica 1.83 renamed its library from `lept`. Earlier versions install it under both names.
let leptonica: LinkerSetting = .linkedLibrary("leptonica")

/// Poppler's headers need C++20 from version 24.05 on, which those of the qpdf beside earlier versions do not allow.
let popplerFlags: [String] = {
    let folder = "/usr/include/poppler"
    let settings = (try? String(contentsOfFile: "\(folder)/poppler-config.h", encoding: .utf8)) ?? ""
    let version = settings.split(separator: "define POPPLER_VERSION \"").dropFirst().first ?? ""
    return ["-isystem", folder] + (version >= "24.05" ? ["-std=gnu++20"] : [])
}()

/// What browsers load from a node; Sources/Interfaces/Dashboard/Serving/StaticFile.swift gives them out.
let webFiles = [
    "shell.html", "login.html", "style.css", "icon.svg", "main.js", "dom.js", "ask.js", "overview.js", "batch.js",
    "page.js", "lists.js", "nodes.js", "review.js", "chart.js", "files.js", "upload.js", "viewer.js", "editor.js",
]

/// The libraries of each package that targets use.
let products: [String: [String]] = [
    "async-http-client": ["AsyncHTTPClient"],
    "grpc-swift-2": ["GRPCCore"],
    "grpc-swift-nio-transport": ["GRPCNIOTransportHTTP2"],
    "grpc-swift-protobuf": ["GRPCProtobuf"],
    "hummingbird": ["Hummingbird", "HummingbirdCore", "HummingbirdTLS", "HummingbirdTesting"],
    "swift-algorithms": ["Algorithms"],
    "swift-argument-parser": ["ArgumentParser"],
    "swift-asn1": ["SwiftASN1"],
    "swift-certificates": ["X509"],
    "swift-crypto": ["Crypto"],
    "swift-http-types": ["HTTPTypes"],
    "swift-log": ["Logging"],
    "swift-nio": ["NIOCore", "NIOHTTP1", "NIOPosix", "NIOTLS"],
    "swift-nio-extras": ["NIOHTTPTypes"],
    "swift-nio-ssl": ["NIOSSL"],
    "swift-protobuf": ["SwiftProtobuf"],
    "swift-service-lifecycle": ["ServiceLifecycle"],
    "swift-system": ["SystemPackage"],
]

/// One library of each indirect dependency. SwiftPM warns about a pinned package that no target uses, so a target of the
/// tests depends on these, on a platform that is never built. Nothing more is compiled or linked.
let indirect: [Target.Dependency] = [
    ("swift-async-algorithms", "AsyncAlgorithms"),
    ("swift-atomics", "Atomics"),
    ("swift-collections", "DequeModule"),
    ("swift-configuration", "Configuration"),
    ("swift-distributed-tracing", "Tracing"),
    ("swift-http-structured-headers", "RawStructuredFieldValues"),
    ("swift-metrics", "Metrics"),
    ("swift-nio-http2", "NIOHTTP2"),
    ("swift-nio-transport-services", "NIOTransportServices"),
    ("swift-numerics", "RealModule"),
    ("swift-service-context", "ServiceContextModule"),
].map { .product(name: $1, package: $0, condition: .when(platforms: [.windows])) }

/// Targets and libraries by their names, separated by white space.
func dependencies(_ names: String) -> [Target.Dependency] {
    names.split(whereSeparator: \.isWhitespace).map(String.init).map { name in
        products.first { $0.value.contains(name) }.map { .product(name: name, package: $0.key) } ?? .target(name: name)
    }
}

/// A target has the name of its folder.
func name(of path: String) -> String { String(path.split(separator: "/").last ?? "") }

func library(_ path: String, uses: String = "", settings: [SwiftSetting] = strict, resources: [Resource]? = nil)
    -> Target
{
    .target(
        name: name(of: path), dependencies: dependencies(uses), path: path, resources: resources,
        swiftSettings: settings)
}

/// C and C++ that work on every pixel or word of a page, and are therefore optimised in debug builds, too.
func pixelCode(_ name: String, uses: String = "", linking: [LinkerSetting] = []) -> Target {
    .target(
        name: name, dependencies: dependencies(uses), path: "Sources/Recognition/\(name)",
        // The stable sort of libstdc++ 12 calls a function that its own header deprecates.
        cxxSettings: [
            .unsafeFlags(["-O2"], .when(configuration: .debug)), .unsafeFlags(["-Wno-deprecated-declarations"]),
        ], linkerSettings: linking)
}

/// lld comes with Swift. It is faster than gold, and can pack relocations (see the Makefile). The runtime finds its metadata
/// by the bounds of sections, which must not be collected.
let lld: LinkerSetting = .unsafeFlags(["-use-ld=lld", "-Xlinker", "-z", "-Xlinker", "nostart-stop-gc"])

/// The symbol of `ParsableArguments._validate`, which debug builds of `node` skip (CShims/argument_validation.c).
let validate = "$s14ArgumentParser17ParsableArgumentsPAAE9_validate6parentyAA8InputKeyVSg_tKFZ"
let skipValidation: LinkerSetting = .unsafeFlags(["-Xlinker", "--wrap=\(validate)"], .when(configuration: .debug))
let keepValidation: LinkerSetting = .unsafeFlags(
    ["-Xlinker", "--defsym=__wrap_\(validate)=__real_\(validate)"], .when(configuration: .debug))

func program(_ path: String, uses: String, linking: [LinkerSetting] = []) -> Target {
    .executableTarget(
        name: name(of: path), dependencies: dependencies(uses), path: path, swiftSettings: strict,
        linkerSettings: [lld] + linking
    )
}

/// scripts/build.sh turns indexing off, but SwiftPM needs an index of the tests to search for XCTest cases.
let testIndex: [SwiftSetting] =
    Context.environment["OCR_TEST_INDEX"].map {
        [.unsafeFlags(["-index-store-path", $0, "-index-ignore-system-modules", "-index-ignore-clang-modules"])]
    } ?? []

func tests(_ path: String, uses: String, exclude: [String] = [], linking: [LinkerSetting] = []) -> Target {
    .testTarget(
        name: name(of: path), dependencies: dependencies(uses + " TestHarness"), path: path, exclude: exclude,
        swiftSettings: strict + testIndex, linkerSettings: linking)
}

let package = Package(
    name: "ocr-cluster",
    products: [.library(name: "OCRClient", targets: ["OCRClient"])],
    // Without their default traits, swift-protobuf and Hummingbird need no more of Foundation than FoundationEssentials: no ICU.
    dependencies: [
        .package(url: "https://github.com/apple/swift-algorithms.git", exact: "1.2.1"),
        .package(url: "https://github.com/apple/swift-argument-parser.git", exact: "1.8.2"),
        .package(url: "https://github.com/apple/swift-system.git", exact: "1.8.1"),
        .package(url: "https://github.com/apple/swift-log.git", exact: "1.16.2"),
        .package(url: "https://github.com/apple/swift-nio.git", exact: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-extras.git", exact: "1.35.2"),
        .package(url: "https://github.com/apple/swift-nio-ssl.git", exact: "2.37.6"),
        .package(url: "https://github.com/apple/swift-crypto.git", exact: "4.5.2"),
        .package(url: "https://github.com/apple/swift-asn1.git", exact: "1.7.4"),
        .package(url: "https://github.com/apple/swift-certificates.git", exact: "1.21.1"),
        .package(url: "https://github.com/apple/swift-protobuf.git", exact: "1.39.0", traits: []),
        .package(url: "https://github.com/apple/swift-http-types.git", exact: "1.8.0"),
        .package(url: "https://github.com/hummingbird-project/hummingbird.git", exact: "2.28.1", traits: []),
        .package(url: "https://github.com/swift-server/async-http-client.git", exact: "1.37.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle.git", exact: "2.13.0"),
        .package(url: "https://github.com/grpc/grpc-swift-2.git", exact: "2.4.3"),
        .package(url: "https://github.com/grpc/grpc-swift-nio-transport.git", exact: "2.9.2"),
        .package(url: "https://github.com/grpc/grpc-swift-protobuf.git", exact: "2.4.1"),

        // Indirect dependencies, pinned so that every build uses the tested versions. `make check` fails if one is missing.
        // The default trait of swift-configuration would add a JSON parser that nothing uses.
        .package(url: "https://github.com/apple/swift-async-algorithms.git", exact: "1.1.4"),
        .package(url: "https://github.com/apple/swift-atomics.git", exact: "1.3.0"),
        .package(url: "https://github.com/apple/swift-collections.git", exact: "1.6.0"),
        .package(url: "https://github.com/apple/swift-configuration.git", exact: "1.4.0", traits: []),
        .package(url: "https://github.com/apple/swift-distributed-tracing.git", exact: "1.7.3"),
        .package(url: "https://github.com/apple/swift-http-structured-headers.git", exact: "1.7.0"),
        .package(url: "https://github.com/apple/swift-metrics.git", exact: "2.13.0"),
        .package(url: "https://github.com/apple/swift-nio-http2.git", exact: "1.46.0"),
        .package(url: "https://github.com/apple/swift-nio-transport-services.git", exact: "1.28.0"),
        .package(url: "https://github.com/apple/swift-numerics.git", exact: "1.1.1"),
        .package(url: "https://github.com/apple/swift-service-context.git", exact: "1.5.1"),
    ],
    targets: [
        // Core: the standard library only.
        library("Sources/Core/ClusterModel", settings: hot + optimised),
        library("Sources/Core/Membership", uses: "ClusterModel", settings: strict + optimised),
        library("Sources/Core/Coordination", uses: "ClusterModel", settings: hot + optimised),
        library("Sources/Core/NodeCore", uses: "ClusterModel Coordination Membership", settings: hot + optimised),

        // Platform
        .target(name: "CShims", path: "Sources/Platform/CShims"),
        .target(
            name: "CCompression", path: "Sources/Platform/CCompression",
            linkerSettings: [.linkedLibrary("z"), .linkedLibrary("zstd")]),
        .target(name: "CToml", path: "Sources/Platform/CToml"),
        .systemLibrary(name: "CUnicode", path: "Sources/Platform/CUnicode"),
        library(
            "Sources/Platform/SystemSupport", uses: "CShims CUnicode ClusterModel SystemPackage", settings: hot),

        // Storage
        .systemLibrary(name: "CSQLite", path: "Sources/Storage/CSQLite"),
        library(
            "Sources/Storage/SQLite", uses: "CSQLite ClusterModel SystemPackage SystemSupport", settings: hot),
        library("Sources/Storage/SearchWords", uses: "CSQLite SystemSupport", settings: hot + optimised),
        library(
            "Sources/Storage/Ledger",
            uses: "CSQLite ClusterModel Crypto SQLite SearchWords SystemPackage SystemSupport", settings: hot),

        // Network
        library(
            "Sources/Network/Wire", uses: "CCompression ClusterModel Crypto GRPCCore GRPCProtobuf SwiftProtobuf"),
        library(
            "Sources/Network/Transport",
            uses:
                """
                ClusterModel Crypto GRPCCore GRPCNIOTransportHTTP2 GRPCProtobuf NIOCore NIOPosix NIOSSL NIOTLS
                SwiftASN1 SwiftProtobuf SystemPackage SystemSupport Wire X509
                """),
        library("Sources/Network/CloudMetadata", uses: "AsyncHTTPClient ClusterModel NIOCore NIOHTTP1"),
        library(
            "Sources/Network/ObjectStorage",
            uses:
                """
                AsyncHTTPClient CloudMetadata ClusterModel Crypto NIOCore NIOHTTP1 NIOPosix NIOSSL SystemPackage
                SystemSupport
                """),

        // Recognition. The fast engine is optimised in debug builds, too: what it replaces is.
        .target(
            name: "CFastEngine", path: "Sources/Recognition/CFastEngine",
            cxxSettings: [.unsafeFlags(["-O2"], .when(configuration: .debug))],
            linkerSettings: [.linkedLibrary("tesseract"), leptonica, .linkedLibrary("jpeg"), .linkedLibrary("m")]),
        pixelCode(
            "CImages",
            linking: [leptonica] + ["tiff", "jpeg", "webp", "z"].map { .linkedLibrary($0) }),
        pixelCode("CPageText"),
        pixelCode("CLayout", uses: "CImages CPageText"),
        pixelCode("CLineModel", uses: "CImages CLayout CPageText"),
        pixelCode(
            "CTesseract", uses: "CFastEngine CImages CLayout CLineModel CPageText",
            linking: [.linkedLibrary("tesseract")]),
        library("Sources/Recognition/PageModel", settings: hot + optimised),
        library("Sources/Recognition/PageFormats", uses: "ClusterModel PageModel", settings: hot + optimised),
        library("Sources/Recognition/PageLayout", uses: "PageModel", settings: hot + optimised),
        library("Sources/Recognition/Handwriting", uses: "PageModel", settings: hot + optimised),
        .target(
            name: "CPoppler", path: "Sources/Recognition/CPoppler",
            cxxSettings: [
                .unsafeFlags(popplerFlags),
                .unsafeFlags(["-O1"], .when(configuration: .debug)),
            ], linkerSettings: ["poppler", "qpdf", "lcms2", "z"].map { .linkedLibrary($0) }),
        library(
            "Sources/Recognition/NativeText", uses: "CFriBidi CPoppler PageModel SystemSupport",
            settings: hot + optimised),
        .target(name: "CArchive", path: "Sources/Recognition/CArchive", linkerSettings: [.linkedLibrary("archive")]),
        .systemLibrary(name: "CFriBidi", path: "Sources/Recognition/CFriBidi"),
        .target(name: "CWorkerSandbox", path: "Sources/Recognition/CWorkerSandbox"),
        library(
            "Sources/Recognition/OCR",
            uses:
                """
                CArchive CCompression CImages CLayout CLineModel CPageText CPoppler CTesseract ClusterModel
                Crypto Handwriting NativeText PageFormats PageLayout PageModel SystemSupport
                """, settings: hot),
        library(
            "Sources/Recognition/WorkerPool", uses: "CWorkerSandbox ClusterModel SystemPackage SystemSupport"),
        library(
            "Sources/Recognition/Adaptation",
            uses: "CFriBidi CWorkerSandbox ClusterModel PageFormats PageModel SystemPackage SystemSupport",
            settings: hot + optimised),
        library(
            "Sources/Recognition/WorkerMain",
            uses: "Adaptation ClusterModel OCR PageFormats PageModel Readers Wire WorkerPool"),
        // Resources are inside the binary, which is all that a machine needs.
        library(
            "Sources/Recognition/Readers",
            uses:
                """
                AsyncHTTPClient CWorkerSandbox CloudMetadata ClusterModel Crypto NIOCore NIOHTTP1 ObjectStorage
                PageFormats PageModel SystemPackage SystemSupport WorkerPool
                """,
            resources: ["paddle_reader.py", "reading_order.py", "line_protocol.py", "requirements.txt"].map {
                .embedInCode("Paddle/\($0)")
            }),

        // Data
        library(
            "Sources/Data/Submission",
            uses: "CCompression CShims ClusterModel PageFormats PageModel SystemPackage SystemSupport", settings: hot),
        library(
            "Sources/Data/ImageSources", uses: "CShims ClusterModel Crypto SystemPackage SystemSupport"),
        library(
            "Sources/Data/Results",
            uses: "CCompression CShims ClusterModel Crypto PageFormats PageModel SystemPackage SystemSupport Wire",
            settings: hot),
        library(
            "Sources/Data/ResultDatabases",
            uses:
                """
                ClusterModel Ledger PageFormats PageModel Results SQLite SearchWords SystemPackage
                SystemSupport Wire
                """, settings: hot),
        library("Sources/Data/Reports", uses: "ClusterModel Results"),
        library("Sources/Data/AdminCodec", uses: "ClusterModel Reports Results Submission Wire"),

        // Node
        library("Sources/Node/ClusterConfiguration", uses: "CToml ClusterModel SystemPackage SystemSupport"),
        library(
            "Sources/Node/NodeSupport",
            uses:
                """
                CShims CloudMetadata ClusterModel Coordination Logging NodeCore ObjectStorage Readers ServiceLifecycle
                SystemPackage SystemSupport WorkerPool
                """),
        library(
            "Sources/Node/NodeCluster",
            uses:
                """
                AdminCodec CloudMetadata ClusterModel Coordination Ledger Logging Membership NodeCore NodeSupport
                ObjectStorage Reports SystemPackage SystemSupport Transport Wire
                """),
        library(
            "Sources/Node/NodeEngine",
            uses:
                """
                ClusterModel Coordination ImageSources Ledger Logging Membership NodeCluster NodeCore NodeSupport
                OCR ObjectStorage PageFormats Readers ResultDatabases ServiceLifecycle Submission SwiftProtobuf
                SystemSupport Transport Wire WorkerMain WorkerPool
                """),
        library(
            "Sources/Node/NodeServices",
            uses:
                """
                AdminCodec Algorithms CloudMetadata ClusterModel Coordination GRPCCore ImageSources Ledger Logging
                Membership NodeCluster NodeCore NodeEngine NodeSupport ObjectStorage PageFormats Reports ResultDatabases
                Results SearchWords ServiceLifecycle Submission SwiftProtobuf SystemPackage SystemSupport Transport Wire
                WorkerMain WorkerPool
                """),
        library(
            "Sources/Node/NodeRuntime",
            uses:
                """
                CShims ClusterModel Coordination GRPCCore GRPCNIOTransportHTTP2 ImageSources Ledger Logging
                NodeCluster NodeCore NodeEngine NodeServices NodeSupport ServiceLifecycle SystemSupport Transport
                WorkerPool
                """),

        // Interfaces
        library(
            "Sources/Interfaces/OCRClient",
            uses:
                """
                AdminCodec AsyncHTTPClient ClusterConfiguration ClusterModel GRPCCore GRPCNIOTransportHTTP2
                ImageSources NIOCore NIOHTTP1 ObjectStorage PageFormats PageModel Reports Results Submission
                SwiftProtobuf SystemPackage SystemSupport Wire
                """),
        library(
            "Sources/Interfaces/Dashboard",
            uses:
                """
                ClusterModel HTTPTypes Hummingbird HummingbirdCore HummingbirdTLS Logging NIOCore NIOHTTPTypes NIOSSL
                PageFormats PageModel Reports Results ServiceLifecycle SystemSupport
                """, resources: webFiles.map { .embedInCode("Web/\($0)") }),
        library("Sources/Interfaces/Terminal", uses: "ClusterModel Reports Results"),
        library(
            "Sources/Interfaces/Operations",
            uses:
                """
                Adaptation CloudMetadata ClusterConfiguration ClusterModel Coordination Dashboard ImageSources Ledger
                NodeCluster NodeEngine NodeServices NodeSupport OCR OCRClient ObjectStorage PageFormats PageModel
                Readers Reports ResultDatabases Results SearchWords Submission SystemPackage SystemSupport Transport
                Wire WorkerPool
                """),
        library(
            "Sources/Interfaces/Backups",
            uses:
                """
                AdminCodec ClusterModel GRPCCore NodeCore NodeServices OCRClient Operations Reports Results
                Submission SystemPackage SystemSupport Wire
                """),
        library(
            "Sources/Interfaces/NodeWeb",
            uses:
                """
                ClusterConfiguration ClusterModel Crypto Dashboard HTTPTypes Hummingbird HummingbirdCore ImageSources
                Logging NIOCore NodeCore NodeEngine NodeServices NodeSupport OCRClient
                ObjectStorage Operations Reports Results Submission SystemPackage SystemSupport Wire WorkerPool
                """),
        program(
            "Sources/Interfaces/node",
            uses:
                """
                Adaptation ArgumentParser Backups CloudMetadata ClusterConfiguration ClusterModel Dashboard Logging
                NodeRuntime NodeServices NodeSupport NodeWeb OCR OCRClient Operations Readers Reports Results
                Submission SystemPackage SystemSupport Terminal Wire WorkerMain WorkerPool
                """, linking: [skipValidation]),

        // Simulation and measurements
        library("Tools/MemoryLedger", uses: "ClusterModel", settings: hot + optimised),
        library(
            "Tools/Simulator", uses: "ClusterModel Coordination Membership MemoryLedger NodeCore",
            settings: hot + optimised),
        program("Tools/simulate", uses: "ArgumentParser ClusterModel Coordination Membership Simulator"),
        program(
            "Benchmarks/bench-engine",
            uses: "ArgumentParser ClusterModel Coordination Ledger NodeEngine NodeSupport Wire"),
        program(
            "Benchmarks/bench-cluster",
            uses:
                """
                ArgumentParser ClusterModel GRPCCore GRPCNIOTransportHTTP2 Logging NodeEngine NodeRuntime
                NodeSupport OCR Wire WorkerPool
                """),
        program("Benchmarks/ledger-bench", uses: "ClusterModel Ledger"),
        .executableTarget(
            name: "compare-engine", dependencies: ["CFastEngine"], path: "Benchmarks/compare-engine",
            linkerSettings: [.linkedLibrary("tesseract"), leptonica]),
        .executableTarget(
            name: "bare-loop", path: "Benchmarks/bare-loop", linkerSettings: [.linkedLibrary("tesseract"), leptonica]),

        // What tests use and start
        .target(name: "CTestProcess", dependencies: indirect, path: "Tests/Support/CTestProcess"),
        library("Tests/Support/TestHarness", uses: "CTestProcess"),
        .target(name: "CHostileProbe", path: "Tests/Support/CHostileProbe"),
        .executableTarget(
            name: "engine-faults", dependencies: ["CFastEngine"], path: "Tests/Support/engine-faults",
            cxxSettings: [.headerSearchPath("../../../Sources/Recognition/CFastEngine")],
            linkerSettings: [.linkedLibrary("tesseract"), leptonica]),
        .executableTarget(
            name: "engine-probes", dependencies: ["CFastEngine"], path: "Tests/Support/engine-probes",
            cxxSettings: [.headerSearchPath("../../../Sources/Recognition/CFastEngine")],
            linkerSettings: [.linkedLibrary("tesseract"), leptonica]),
        program("Tests/Support/worker-fixture", uses: "CHostileProbe ClusterModel WorkerPool"),
        program("Tests/Support/ledger-crasher", uses: "ClusterModel Ledger LedgerWorkload"),
        library("Tests/Support/LedgerWorkload", uses: "ClusterModel"),
        library("Tests/Support/MetadataFixture", uses: "NIOCore NIOHTTP1 NIOPosix"),
        library(
            "Tests/Support/NodeObservation",
            uses: "AdminCodec ClusterModel GRPCCore GRPCNIOTransportHTTP2 Reports Results Wire"),
        library("Tests/Support/PageFiles"),
        .target(
            name: "WireDecoders", dependencies: dependencies("ClusterModel SwiftProtobuf Wire"), path: "Fuzz/Decoders",
            swiftSettings: strict),

        tests("Tests/AdaptationTests", uses: "Adaptation OCR PageModel"),
        tests("Tests/CloudMetadataTests", uses: "CloudMetadata ClusterModel MetadataFixture"),
        tests("Tests/ClusterConfigurationTests", uses: "ClusterConfiguration ClusterModel"),
        tests("Tests/ClusterModelTests", uses: "ClusterModel"),
        tests("Tests/ClusterTests", uses: "ClusterModel NodeObservation node"),
        tests("Tests/CoordinationTests", uses: "ClusterModel Coordination MemoryLedger"),
        tests(
            "Tests/DashboardTests",
            uses: "ClusterModel Dashboard HTTPTypes Hummingbird HummingbirdTesting NIOCore Reports Results"),
        tests("Tests/ExternalTests", uses: "node"),
        tests("Tests/HandwritingTests", uses: "Handwriting PageModel"),
        tests("Tests/ImageSourcesTests", uses: "ClusterModel ImageSources"),
        tests(
            "Tests/LedgerTests",
            uses: "CSQLite ClusterModel Ledger LedgerWorkload MemoryLedger SQLite SearchWords ledger-crasher"),
        tests("Tests/MembershipTests", uses: "ClusterModel Membership"),
        tests("Tests/NativeTextTests", uses: "CPoppler NativeText PageLayout PageModel"),
        tests(
            "Tests/NodeTests",
            uses:
                """
                AdminCodec ArgumentParser Backups CloudMetadata ClusterConfiguration ClusterModel Coordination
                Dashboard HTTPTypes HummingbirdTesting ImageSources Logging Membership MetadataFixture NIOCore
                NodeCluster NodeCore NodeEngine NodeObservation NodeServices NodeSupport NodeWeb OCRClient
                ObjectStorage Operations PageFiles Readers Reports ResultDatabases Results ServiceLifecycle Submission
                SystemSupport Terminal Transport Wire WorkerPool bare-loop bench-cluster node
                """, linking: [skipValidation, keepValidation]),
        tests(
            "Tests/OCRTests",
            uses:
                """
                CImages CLayout CTesseract CWorkerSandbox ClusterModel Crypto OCR PageFiles PageFormats PageLayout
                PageModel bare-loop compare-engine engine-faults engine-probes
                """),
        tests("Tests/ObjectStorageCredentialsTests", uses: "CloudMetadata ClusterModel MetadataFixture ObjectStorage"),
        tests("Tests/ObjectStorageTests", uses: "ClusterModel Crypto MetadataFixture NIOHTTP1 ObjectStorage"),
        tests("Tests/PageFormatsTests", uses: "ClusterModel PageFormats PageModel"),
        tests("Tests/PageLayoutTests", uses: "ClusterModel PageLayout PageModel"),
        tests("Tests/ReadersTests", uses: "ClusterModel MetadataFixture ObjectStorage PageFormats PageModel Readers"),
        tests(
            "Tests/ResultsTests",
            uses: "AdminCodec ClusterModel PageFormats PageModel Reports ResultDatabases Results SQLite Terminal Wire"),
        tests("Tests/SearchWordsTests", uses: "CSQLite ClusterModel SearchWords"),
        tests(
            "Tests/SimulatorTests", uses: "ClusterModel Coordination Membership NodeCore Simulator simulate",
            exclude: ["Scenarios"]),
        tests("Tests/SubmissionTests", uses: "ClusterModel PageModel Submission"),
        tests("Tests/SystemSupportTests", uses: "SystemPackage SystemSupport"),
        tests("Tests/TestHarnessTests", uses: "ClusterModel"),
        tests("Tests/TidyTests", uses: "ClusterModel"),
        tests(
            "Tests/TransportTests",
            uses: "ClusterModel Crypto GRPCCore GRPCNIOTransportHTTP2 NIOCore NIOPosix SwiftASN1 Transport Wire X509"),
        tests(
            "Tests/WireTests", uses: "ClusterModel Crypto GRPCCore SwiftProtobuf Wire WireDecoders"),
        tests("Tests/WorkerPoolTests", uses: "ClusterModel WorkerPool worker-fixture"),
    ]
)

// The fuzzer's program has no `main` of its own: only `scripts/fuzz.sh` builds it, with libFuzzer's.
if Context.environment["OCR_FUZZ"] != nil {
    package.targets.append(
        .executableTarget(
            name: "fuzz-wire", dependencies: ["ClusterModel", "WireDecoders"], path: "Fuzz/fuzz-wire",
            swiftSettings: strict))
}
