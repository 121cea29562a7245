// swift-tools-version: 6.2
import PackageDescription

/// If FUZZ is set in the environment, there is one more target, the fuzzer, and every module that parses is instrumented for
/// it.
let isFuzzing = Context.environment["FUZZ"] != nil
let instrumentation = ["-sanitize=fuzzer,address", "-assert-config", "Debug"]

/// Settings of every target: existentials are marked with `any`, the members of a module are visible only where it is imported,
/// imports are not passed on, and warnings are errors. Only the tests check at run time for overlapping accesses to properties
/// of objects, because the check takes a tenth of the time that a sample costs.
let common: [SwiftSetting] = [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .treatAllWarnings(as: .error),
    .unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release)),
]

/// Settings of the modules that read untrusted bytes and keep state: the source marks every use of unsafe memory.
let pure: [SwiftSetting] = common + [.strictMemorySafety()] + (isFuzzing ? [.unsafeFlags(instrumentation)] : [])

/// In addition, for modules in which the tests spend most of their time: optimised for the tests too, with all checks. The
/// property tests run four times as fast; for other modules, compiling would take longer than the tests save.
let busy: [SwiftSetting] = [.unsafeFlags(["-O", "-assert-config", "Debug"], .when(configuration: .debug))]

/// In addition, for modules in which the program spends little time: settings, and what passes on to clients what others have
/// computed. They are not optimised, which saves a sixth of a first build.
let light: [SwiftSetting] = [.unsafeFlags(["-Onone"], .when(configuration: .release))]

/// In addition, for modules that deal with requests, not with samples: optimised for size, which compiles up to a quarter faster.
let requests: [SwiftSetting] = [.unsafeFlags(["-Osize"], .when(configuration: .release))]

/// Linker settings of the program. Nothing looks up its functions by name, and a compact list of its relocations takes a
/// hundredth of the space (glibc 2.36 and later read it). Otherwise the loader would read 5 MB, which stay in memory.
let compactly = [
    "-use-ld=lld", "-Xlinker", "--no-export-dynamic", "-Xlinker", "-z", "-Xlinker", "pack-relative-relocs",
]

let nioCore: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
/// Channels without sockets, for tests.
let nioEmbedded: Target.Dependency = .product(name: "NIOEmbedded", package: "swift-nio")
let nioPosix: Target.Dependency = .product(name: "NIOPosix", package: "swift-nio")
let nioHTTP1: Target.Dependency = .product(name: "NIOHTTP1", package: "swift-nio")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
/// Captures log messages in tests.
let memoryLog: Target.Dependency = .product(name: "InMemoryLogging", package: "swift-log")

let package = Package(
    name: "weir",
    dependencies: [
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
    ],
    targets: [
        // Pure modules: their input is bytes and times, their output is state and answers.
        .target(name: "CPrefetch"),
        .target(name: "Ordering", swiftSettings: pure + busy),
        .target(name: "TextInput", swiftSettings: pure + busy),
        .target(name: "Bytes", dependencies: ["CPrefetch"], swiftSettings: pure + busy),
        .target(name: "SFlow", dependencies: ["Bytes", "Ordering"], swiftSettings: pure + busy),
        .target(name: "Wire", dependencies: ["Bytes"], swiftSettings: pure + busy),
        .target(name: "Packets", dependencies: ["Bytes"], swiftSettings: pure + busy),
        .target(name: "ExactStatistics", dependencies: ["Wire"], swiftSettings: pure + busy),
        .target(name: "BGP", dependencies: ["Bytes", "Ordering"], swiftSettings: pure + busy),
        .target(name: "Protection", dependencies: ["Bytes", "Ordering"], exclude: ["README.md"], swiftSettings: pure),
        .target(
            name: "FlowLanguage", dependencies: ["BGP", "Bytes", "Ordering", "Packets", "Protection", "SFlow", "TextInput"],
            swiftSettings: pure + busy),
        .target(name: "JSON", dependencies: ["TextInput"], swiftSettings: pure),
        .target(name: "NetworkTopology", dependencies: ["Bytes", "JSON", "Ordering"], swiftSettings: pure),
        .target(
            name: "Definitions",
            dependencies: ["BGP", "Bytes", "FlowLanguage", "JSON", "NetworkTopology", "Ordering", "Protection", "TextInput"],
            swiftSettings: pure + requests),
        .target(name: "Diagnosis", dependencies: ["JSON"], swiftSettings: pure + light),
        .target(
            name: "ShardEngine",
            dependencies: ["BGP", "Bytes", "CPrefetch", "FlowLanguage", "NetworkTopology", "Ordering", "SFlow", "Wire"],
            swiftSettings: pure + busy),
        .target(
            name: "Queries",
            dependencies: ["Bytes", "ExactStatistics", "JSON", "NetworkTopology", "Ordering", "SFlow", "ShardEngine", "Wire"],
            swiftSettings: pure),
        .target(name: "Cluster", dependencies: ["Ordering", "Wire"], exclude: ["README.md"], swiftSettings: pure + requests),
        .target(name: "DataFiles", swiftSettings: pure),
        .target(name: "Settings", dependencies: ["DataFiles", "TextInput"], swiftSettings: pure + light),
        .target(name: "Capture", dependencies: ["Bytes", "DataFiles", "Ordering"], swiftSettings: pure),

        .systemLibrary(name: "CMaxMindDB", pkgConfig: "libmaxminddb", providers: [.apt(["libmaxminddb-dev"])]),
        .target(name: "AddressDatabases", dependencies: ["Bytes", "CMaxMindDB", "DataFiles"], swiftSettings: pure),
        .target(
            name: "FlowExport", dependencies: ["Bytes", "DataFiles", "Datagrams", "FlowLanguage", "Ordering", "ShardEngine"],
            swiftSettings: pure),

        // Modules with threads, sockets and files.
        .target(
            name: "ActiveDefinitions",
            dependencies: [
                "AddressDatabases", "BGP", "Bytes", "DataFiles", "Datagrams", "Definitions", "FlowExport", "FlowLanguage", "JSON",
                "NetworkTopology", "ShardEngine",
            ],
            swiftSettings: pure + light),
        .target(name: "CSocket"),
        .target(name: "Datagrams", dependencies: ["Bytes", "CSocket"], swiftSettings: common),
        .target(
            name: "Ingest",
            dependencies: [
                "Bytes", "Capture", "Cluster", "ClusterMember", "CSocket", "DataFiles", "Datagrams", "SFlow", "Transport",
                nioCore, logging,
            ],
            swiftSettings: common),
        .target(
            name: "Worker",
            dependencies: [
                "BGP", "Bytes", "Cluster", "ClusterMember", "Datagrams", "ExactStatistics", "NetworkTopology", "Ordering", "Queries",
                "ShardEngine", "Transport", "Wire", nioCore, logging,
            ],
            swiftSettings: common),
        .target(
            name: "Coordinator",
            dependencies: [
                "ActiveDefinitions", "BGP", "BGPSpeaker", "Cluster", "ClusterMember", "ClusterStore", "DataFiles", "Datagrams",
                "Definitions", "ExactStatistics", "FlowExport", "JSON", "NetworkTopology", "Ordering", "Queries", "ShardEngine",
                "Transport", "Wire", nioCore, logging,
            ],
            swiftSettings: common + requests),

        // The store for what coordinators must keep beyond their own lifetime.
        .target(
            name: "ClusterStore", dependencies: ["CSocket", "DataFiles", "JSON", "Transport", nioCore], swiftSettings: common + light),

        // HTTP.
        .systemLibrary(name: "CNghttp2", pkgConfig: "libnghttp2", providers: [.apt(["libnghttp2-dev"])]),
        .systemLibrary(name: "COpenSSL", pkgConfig: "openssl", providers: [.apt(["libssl-dev"])]),
        .systemLibrary(name: "CZlib", pkgConfig: "zlib", providers: [.apt(["zlib1g-dev"])]),
        .target(
            name: "Transport", dependencies: ["CNghttp2", "COpenSSL", "CZlib", nioCore, nioPosix, nioHTTP1, logging],
            swiftSettings: pure),
        .target(
            name: "BGPSpeaker",
            dependencies: ["BGP", "Bytes", "CSocket", "DataFiles", "Transport", nioCore, nioPosix, logging], exclude: ["README.md"],
            swiftSettings: common + light),
        .target(
            name: "ClusterMember",
            dependencies: [
                "BGP", "Bytes", "Cluster", "Datagrams", "ExactStatistics", "Ordering", "Queries", "ShardEngine", "Transport", "Wire",
                nioCore, logging,
            ],
            swiftSettings: common),
        .target(
            name: "ProtectionService",
            dependencies: [
                "ActiveDefinitions", "Bytes", "Coordinator", "Datagrams", "Definitions", "FlowLanguage", "JSON", "NetworkTopology",
                "Protection", "Queries", "ShardEngine", "Transport", nioCore, logging,
            ],
            swiftSettings: common + light),
        .target(
            name: "Routing", dependencies: ["JSON", "Ordering", "Queries", "TextInput", "Transport", nioCore, logging],
            swiftSettings: common + requests),
        .target(
            name: "RestAPI",
            dependencies: [
                "ActiveDefinitions", "BGP", "BGPSpeaker", "Bytes", "Cluster", "Coordinator", "DataFiles", "Definitions",
                "ExactStatistics", "FlowExport", "FlowLanguage", "Ingest", "JSON", "NetworkTopology", "Protection",
                "ProtectionService", "Queries", "Routing", "SFlow", "ShardEngine", "TextInput", "Transport", nioCore,
            ],
            exclude: ["README.md"], swiftSettings: common + light),
        .target(
            name: "Prometheus",
            dependencies: [
                "ActiveDefinitions", "BGP", "BGPSpeaker", "Cluster", "Coordinator", "DataFiles", "Definitions", "FlowLanguage",
                "Ingest", "JSON", "Protection", "ProtectionService", "Queries", "RestAPI", "Routing",
                "ShardEngine", "Transport", nioCore,
            ],
            swiftSettings: common + light),
        // Applications: the server's side, and the process of each script. JavaScriptCore is loaded when a script starts.
        .target(name: "CJavaScript"),
        .target(
            name: "ScriptRuntime", dependencies: ["CJavaScript", "CPages", "JSON", "Transport", nioCore], exclude: ["JavaScript"],
            swiftSettings: common + light),
        .target(
            name: "Applications",
            dependencies: [
                "CJavaScript", "ClusterStore", "DataFiles", "JSON", "Routing", "ScriptRuntime", "Transport", nioCore, nioPosix, logging,
            ],
            exclude: ["README.md"], swiftSettings: common + light),
        // The pages are files in a folder of their own, and so is what scripts run on; CPages embeds both into the program.
        .target(name: "CPages"),
        .target(
            name: "WebUI", dependencies: ["CPages", "DataFiles", "Routing", "Transport", nioCore],
            exclude: ["Pages", "README.md", "Screenshots", "Widgets", "libraries.txt"],
            swiftSettings: common + light),

        // The program.
        .executableTarget(
            name: "weir",
            dependencies: [
                "ActiveDefinitions", "Applications", "BGP", "BGPSpeaker", "Bytes", "Capture", "Cluster", "ClusterMember",
                "ClusterStore", "Coordinator", "DataFiles", "Datagrams", "Definitions", "Diagnosis", "FlowExport", "FlowLanguage",
                "Ingest", "JSON", "NetworkTopology", "Packets", "Prometheus", "ProtectionService", "Queries", "RestAPI", "Routing",
                "ScriptRuntime", "Settings", "SFlow", "ShardEngine", "Transport", "WebUI", "Worker", nioCore, nioPosix, logging,
            ],
            swiftSettings: common + light,
            linkerSettings: [.unsafeFlags(compactly, .when(configuration: .release))]),

        .testTarget(
            name: "AddressDatabasesTests", dependencies: ["AddressDatabases", "Bytes", "SeededRandom"],
            exclude: ["Databases", "make-databases.py"], swiftSettings: common),
        .testTarget(
            name: "FlowExportTests",
            dependencies: ["Bytes", "FairWaiting", "FlowExport", "FlowLanguage", "SeededRandom", "SFlow", "ShardEngine"],
            swiftSettings: common),
        .testTarget(name: "BGPTests", dependencies: ["BGP", "Bytes", "SeededRandom"], swiftSettings: common),
        .testTarget(name: "ProtectionTests", dependencies: ["Bytes", "Protection", "SeededRandom"], swiftSettings: common),
        .testTarget(name: "OrderingTests", dependencies: ["Ordering", "SeededRandom"], swiftSettings: common),
        .testTarget(name: "BytesTests", dependencies: ["Bytes"], swiftSettings: common),
        .testTarget(name: "WireTests", dependencies: ["Bytes", "SeededRandom", "Wire"], swiftSettings: common),
        .testTarget(name: "DatagramsTests", dependencies: ["Bytes", "Datagrams"], swiftSettings: common),
        .testTarget(name: "ClusterMemberTests", dependencies: ["ClusterMember"], swiftSettings: common),
        .testTarget(name: "ClusterTests", dependencies: ["Cluster", "SeededRandom", "Wire"], swiftSettings: common),
        .testTarget(name: "CaptureTests", dependencies: ["Bytes", "Capture"], swiftSettings: common),
        .testTarget(
            name: "DefinitionsTests", dependencies: ["Bytes", "Definitions", "FlowLanguage", "JSON", "NetworkTopology", "SeededRandom"],
            swiftSettings: common),
        .testTarget(name: "JSONTests", dependencies: ["JSON", "SeededRandom"], swiftSettings: common),
        .testTarget(name: "DiagnosisTests", dependencies: ["Diagnosis", "JSON"], swiftSettings: common),
        .testTarget(name: "ExactStatisticsTests", dependencies: ["ExactStatistics", "SeededRandom"], swiftSettings: common),
        .testTarget(
            name: "FlowLanguageTests",
            dependencies: ["BGP", "Bytes", "Capture", "DatagramBuilding", "FlowLanguage", "PacketBuilding", "SeededRandom", "SFlow"],
            swiftSettings: common),
        .testTarget(
            name: "IngestTests",
            dependencies: [
                "Bytes", "Capture", "Cluster", "ClusterMember", "DatagramBuilding", "Datagrams", "FairWaiting", "Ingest", "SeededRandom",
                "SFlow", nioCore, nioPosix, logging,
            ],
            swiftSettings: common),
        .testTarget(
            name: "RestAPITests",
            dependencies: [
                "ActiveDefinitions", "Bytes", "Capture", "Coordinator", "DatagramBuilding", "Datagrams", "Definitions",
                "FairWaiting", "FlowLanguage", "Ingest", "JSON", "NetworkTopology", "Prometheus", "Queries", "RestAPI", "Routing",
                "SeededRandom", "SFlow", "ShardEngine", "Transport", "WebUI", "Worker", nioCore, logging, memoryLog,
            ],
            swiftSettings: common),
        .testTarget(
            name: "PacketsTests", dependencies: ["Bytes", "DatagramBuilding", "PacketBuilding", "Packets", "SeededRandom"],
            swiftSettings: common),
        .testTarget(name: "SFlowTests", dependencies: ["Bytes", "DatagramBuilding", "SeededRandom", "SFlow"], swiftSettings: common),
        .testTarget(
            name: "TransportTests",
            dependencies: ["COpenSSL", "FairWaiting", "SeededRandom", "Transport", nioCore, nioEmbedded, nioPosix, logging],
            swiftSettings: common),
        // Code shared by several test targets: waiting, reproducible random numbers, packets and datagrams built field by
        // field, and the location of the captures.
        .target(name: "FairWaiting", path: "Tests/FairWaiting", swiftSettings: common),
        .target(name: "SeededRandom", path: "Tests/SeededRandom", swiftSettings: common + busy),
        .target(name: "PacketBuilding", path: "Tests/PacketBuilding", swiftSettings: common + busy),
        .target(
            name: "DatagramBuilding", dependencies: ["Bytes", "Capture", "SFlow"], path: "Tests/DatagramBuilding",
            swiftSettings: common + busy),
        .testTarget(
            name: "ShardEngineTests",
            dependencies: [
                "Bytes", "Capture", "DatagramBuilding", "Definitions", "FlowLanguage", "JSON", "NetworkTopology", "PacketBuilding",
                "SeededRandom", "SFlow", "ShardEngine", "Wire",
            ],
            swiftSettings: common),
        .testTarget(
            name: "QueriesTests",
            dependencies: [
                "Bytes", "Capture", "DatagramBuilding", "ExactStatistics", "FlowLanguage", "Queries", "SeededRandom", "SFlow",
                "ShardEngine", "Wire",
            ],
            swiftSettings: common),
        .testTarget(
            name: "WorkerTests",
            dependencies: [
                "Bytes", "Capture", "Cluster", "ClusterMember", "ClusterStore", "Coordinator", "DatagramBuilding", "Datagrams",
                "Definitions", "ExactStatistics", "FairWaiting", "FlowLanguage", "JSON", "NetworkTopology", "Queries",
                "SeededRandom", "SFlow", "ShardEngine", "Transport", "Wire", "Worker", nioCore, nioPosix, logging,
            ],
            swiftSettings: common),
        .testTarget(
            name: "ActiveDefinitionsTests",
            dependencies: [
                "ActiveDefinitions", "Bytes", "Capture", "Coordinator", "DataFiles", "DatagramBuilding", "Datagrams", "Definitions",
                "ExactStatistics", "FairWaiting", "FlowLanguage", "Ingest", "JSON", "NetworkTopology", "Queries", "RestAPI",
                "Routing", "SeededRandom", "SFlow", "ShardEngine", "Transport", "Worker", nioCore, logging,
            ],
            swiftSettings: common),
        .testTarget(
            name: "ClusterStoreTests", dependencies: ["ClusterStore", "FairWaiting", "SeededRandom", nioCore, nioPosix],
            exclude: ["fake_kubernetes.py"], swiftSettings: common),
        .testTarget(name: "ScriptRuntimeTests", dependencies: ["ScriptRuntime", "SeededRandom"], swiftSettings: common),
        .testTarget(name: "SettingsTests", dependencies: ["SeededRandom", "Settings"], swiftSettings: common),
        .testTarget(name: "TextInputTests", dependencies: ["TextInput"], swiftSettings: common),
    ],
    swiftLanguageModes: [.v6]
)

if isFuzzing {
    package.targets.append(
        .executableTarget(
            name: "weir-fuzz",
            dependencies: [
                "BGP", "Bytes", "Capture", "Definitions", "ExactStatistics", "FlowLanguage", "JSON", "NetworkTopology", "Packets",
                "Queries", "Settings", "SFlow", "ShardEngine", "Wire",
            ],
            path: "Tests/Fuzz",
            exclude: ["corpus", "corpus.py"],
            swiftSettings: common + [.unsafeFlags(instrumentation + ["-parse-as-library"])],
            // gold, the default linker, fails on the instrumented objects; lld comes with the toolchain.
            linkerSettings: [.unsafeFlags(["-sanitize=fuzzer,address", "-use-ld=lld"])]))
}
