// swift-tools-version: 6.2
import PackageDescription

/// If FUZZ is set in the environment, there is one more target, the fuzzer, and every module that parses is instrumented for
/// it.
let isFuzzing = Context.environment["FUZZ"] != nil
let instrumentation = ["-sanitize=fuzzer,address", "-assert-config", "Debug"]
let fuzzed: [SwiftSetting] = isFuzzing ? [.unsafeFlags(instrumentation)] : []

/// If FIGURES is set, a release build optimizes the tests too, and enables the suites that measure speed.
let isMeasuring = Context.environment["FIGURES"] != nil

/// One compiler job per module reads its files and expands their macros only once, which makes an unoptimized build much faster.
let wholeModules = ["-whole-module-optimization", "-disable-batch-mode", "-no-emit-module-separately-wmo", "-num-threads", "2"]

/// Settings of every target: existentials are marked with `any`, the members of a module are visible only where it is imported,
/// imports are not passed on, and warnings are errors. Only debug builds check at run time for overlapping accesses to properties
/// of objects, because the check takes a tenth of the time that a sample costs.
let common: [SwiftSetting] = [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .treatAllWarnings(as: .error),
    .unsafeFlags(wholeModules, .when(configuration: .debug)),
    .unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release)),
    // This check of the compiler itself takes 3 % of a build.
    .unsafeFlags(["-Xfrontend", "-disable-llvm-verify"], .when(configuration: .release)),
]

/// Settings of the modules that read untrusted bytes and keep state: the source marks every use of unsafe memory.
let pure: [SwiftSetting] = common + [.strictMemorySafety()] + fuzzed

/// In addition, for modules in which the tests spend most of their time: optimised in debug builds too, with all checks. The
/// property tests run four times as fast; for other modules, compiling would take longer than the tests save.
let busy: [SwiftSetting] = [.unsafeFlags(["-O", "-assert-config", "Debug"], .when(configuration: .debug))]

/// In addition to `busy`, for a large module whose hot loops are small: no inlining into large functions.
let quicklyOptimized: [SwiftSetting] = [
    .unsafeFlags(["-Osize", "-Xllvm", "-sil-inline-overall-caller-block-limit=20"], .when(configuration: .debug))
]

/// In addition, for modules that deal with requests, not with samples: optimized for size, and without inlining into large
/// functions, on which the optimizer spends most of its time. Generic code is still specialized.
let requests: [SwiftSetting] = [
    .unsafeFlags(["-Osize", "-Xllvm", "-sil-inline-overall-caller-block-limit=20"], .when(configuration: .release))
]

/// In addition, for modules that run at start-up or only connect others: not optimized, which compiles five times as fast.
/// A loop over samples, ports or bytes does not belong in them.
let cold: [SwiftSetting] = [.unsafeFlags(wholeModules + ["-Onone", "-assert-config", "Release"], .when(configuration: .release))]

/// Linker settings of the programs. They contain Swift's libraries; the option --static-swift-stdlib would apply to the tests too,
/// and the static libraries lack Testing. Nothing looks up their functions by name. Their relocations are not packed (DT_RELR),
/// because that requires glibc 2.36 and Ubuntu 22.04 has 2.35.
let standalone: [LinkerSetting] = [
    .unsafeFlags(["-static-stdlib", "-use-ld=lld", "-Xlinker", "--no-export-dynamic"], .when(configuration: .release))
]

/// The modules that tests import with `@testable`; Tests/Tools/lint.py checks the list. The tests link the same object files as the
/// released program, so these modules are testable in every release build, which adds 6 % to their compile time.
let testable: Set = [
    "Access", "ActiveDefinitions", "AgentCoverage", "AgentRecords", "AlertService", "BGP", "Billing", "ClusterLeadership", "ClusterRPC",
    "ClusterStore", "ControlAPI", "CountingAnalysis", "CountingScans", "DatagramForwarding", "Datagrams", "EventLogs", "ExactStatistics",
    "FabricHealth", "Facts", "FloodSampling", "FlowLanguage", "GPUJobs", "History", "HistoryStorage", "HostLocation", "HostScans",
    "HTTPRouter", "Ingest", "MetricCatalogue", "MitigationBench", "Monitors", "NetworkModel", "Notifications", "ObjectStorage",
    "OutboundHTTP", "PacketCounting", "Packets", "Prometheus", "Protection", "Queries", "QueryScope", "RDMAScans", "SamplingScans",
    "Settings", "ShardEngine", "SNMP", "SNMPPolling", "TrafficQueries", "Transport", "Worker",
]

let nioCore: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
/// Channels without sockets, for tests.
let nioEmbedded: Target.Dependency = .product(name: "NIOEmbedded", package: "swift-nio")
let nioPosix: Target.Dependency = .product(name: "NIOPosix", package: "swift-nio")
let nioHTTP1: Target.Dependency = .product(name: "NIOHTTP1", package: "swift-nio")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
/// Captures log messages in tests.
let memoryLog: Target.Dependency = .product(name: "InMemoryLogging", package: "swift-log")
/// NIO's own dependencies are listed only to pin their versions. The package manager warns about a package that no target names, so
/// one target names these, for a platform on which Weir is never built.
let pinned: [Target.Dependency] = [
    .product(name: "Atomics", package: "swift-atomics", condition: .when(platforms: [.windows])),
    .product(name: "DequeModule", package: "swift-collections", condition: .when(platforms: [.windows])),
    .product(name: "SystemPackage", package: "swift-system", condition: .when(platforms: [.windows])),
]

/// A module in `Sources`, named after its folder. The path is `TIER/MODULE` or `TIER/FEATURE/MODULE`; see Sources/ARCHITECTURE.md.
func module(_ path: String, _ dependencies: [Target.Dependency] = [], _ settings: [SwiftSetting]? = nil, exclude: [String] = []) -> Target {
    .target(name: moduleName(path), dependencies: dependencies, path: "Sources/" + path, exclude: exclude, swiftSettings: settings)
}

/// The module map of a C library from a Debian package.
func library(_ path: String, pkgConfig: String, apt: String) -> Target {
    .systemLibrary(name: moduleName(path), path: "Sources/" + path, pkgConfig: pkgConfig, providers: [.apt([apt])])
}

func program(_ path: String, _ dependencies: [Target.Dependency]) -> Target {
    .executableTarget(
        name: "weir", dependencies: dependencies, path: "Sources/" + path, swiftSettings: common + cold, linkerSettings: standalone)
}

/// A test target in `Tests`. The path is `TIER/MODULETests`, with the tier of the module that it tests.
func tests(_ path: String, _ dependencies: [Target.Dependency], exclude: [String] = []) -> Target {
    .testTarget(name: moduleName(path), dependencies: dependencies, path: "Tests/" + path, exclude: exclude, swiftSettings: common)
}

/// A library in `Tests` that test targets import.
func helper(_ path: String, _ dependencies: [Target.Dependency] = [], _ settings: [SwiftSetting]? = nil) -> Target {
    .target(name: moduleName(path), dependencies: dependencies, path: "Tests/" + path, swiftSettings: settings)
}

func moduleName(_ path: String) -> String { String(path.split(separator: "/").last ?? "") }

let package = Package(
    name: "weir",
    dependencies: [
        .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
        .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
        .package(url: "https://github.com/apple/swift-atomics.git", exact: "1.3.0"),
        .package(url: "https://github.com/apple/swift-collections.git", exact: "1.6.0"),
        .package(url: "https://github.com/apple/swift-system.git", exact: "1.8.1"),
    ],
    targets: [
        .target(name: "CCurl", path: "Sources/Support/CCurl", linkerSettings: [.linkedLibrary("ssl")]),
        module("Support/CInvariants"),
        module("Support/CPrefetch"),
        module("Support/CSend"),
        module("Support/CSNMP"),
        .target(name: "CVectors", path: "Sources/Support/CVectors", cSettings: [.unsafeFlags(["-O2"])]),
        module("Support/CSocket"),
        library("Support/CAres", pkgConfig: "libcares", apt: "libc-ares-dev"),
        library("Support/CCrypt", pkgConfig: "libxcrypt", apt: "libcrypt-dev"),
        library("Support/CMaxMindDB", pkgConfig: "libmaxminddb", apt: "libmaxminddb-dev"),
        library("Support/CMD4C", pkgConfig: "md4c-html", apt: "libmd4c-html0-dev"),
        library("Support/CNghttp2", pkgConfig: "libnghttp2", apt: "libnghttp2-dev"),
        library("Support/COpenSSL", pkgConfig: "openssl", apt: "libssl-dev"),
        library("Support/CYAML", pkgConfig: "yaml-0.1", apt: "libyaml-dev"),
        library("Support/CZlib", pkgConfig: "zlib", apt: "zlib1g-dev"),
        library("Support/CZstd", pkgConfig: "libzstd", apt: "libzstd-dev"),
        module("Support/Bytes", ["CInvariants", "CPrefetch"], pure + busy),
        module("Support/Clocks", ["CSocket"], common),
        module("Support/Daemon", ["DataFiles"], common + requests),
        module("Support/DataFiles", [], pure),
        module("Support/Datagrams", ["Bytes", "CSocket"], common + fuzzed),
        module("Support/JSON", ["Bytes"], pure),
        module("Support/Resolver", ["Bytes", "DataFiles"], common + requests),
        module("Support/ResponseCodes", ["Bytes", "JSON"], pure + cold),
        module("Support/Secrets", ["Bytes"], common + requests),
        module("Support/Supervision", ["Clocks", logging], common + requests),
        module("Support/Timestamps", [], pure + requests),
        module("Support/YAML", ["Bytes", "CYAML", "JSON"], common + requests),
        module("Support/Vectors", ["CPrefetch", "CVectors"], pure + busy),
        module("Support/Wire", ["Bytes"], pure + busy),
        module("Support/ExactStatistics", ["Wire"], pure + busy),

        module("Protocols/AddressDatabases", ["Bytes", "CAres", "CMaxMindDB", "DataFiles"], pure),
        module("Protocols/BGP", ["Bytes"], pure + busy),
        module("Protocols/Capture", ["Bytes", "DataFiles"], pure),
        module("Protocols/OutboundHTTP", ["Bytes", "CCurl", "COpenSSL", "DataFiles", "Datagrams"], common + requests),
        module("Protocols/ObjectStorage", ["Bytes", "COpenSSL", "DataFiles", "JSON", "OutboundHTTP", "Timestamps"], common + requests),
        module("Protocols/Packets", ["Bytes"], pure + busy),
        module("Protocols/SFlow", ["Bytes"], pure + busy),
        module("Protocols/SNMP", ["Bytes", "Clocks", "CSNMP"], common + requests),
        module("Protocols/Simulator", ["Bytes", "Capture"], pure + busy),
        module("Protocols/Transport", ["Bytes", "CNghttp2", "COpenSSL", "CZlib", "Resolver", nioCore, nioPosix, nioHTTP1, logging], pure),

        module("Engine/Network/Labels", ["Bytes", "Wire"], pure),
        module("Engine/Hosts/Workloads", ["Bytes", "Wire"], pure + busy),
        module("Engine/DDoS/FloodSampling", ["Bytes", "Packets", "SFlow", "Wire"], pure + busy),
        module("Engine/FlowLanguage", ["BGP", "Bytes", "Labels", "Packets", "SFlow", "Wire", "Workloads"], pure + busy),
        module("Engine/NetworkTopology", ["Bytes", "JSON"], pure),
        module("Engine/DDoS/Protection", ["Bytes", "FloodSampling", "Packets"], pure + busy),
        module("Engine/Migrations", ["Bytes", "JSON"], pure + requests),
        module(
            "Engine/Definitions",
            ["BGP", "Bytes", "FlowLanguage", "JSON", "Labels", "Migrations", "NetworkTopology", "Packets", "Protection", "Timestamps"],
            pure + requests),
        module("Engine/Network/Facts", ["Bytes", "Definitions", "JSON", "Labels", "Wire"], pure + requests),
        module(
            "Engine/Health/Alerts", ["Bytes", "Definitions", "FlowLanguage", "JSON", "Labels", "Migrations", "Timestamps"],
            pure + requests),
        module("Engine/MetricCatalogue", ["Bytes", "SFlow", "Wire"], pure + requests),
        module("Engine/AgentRecords", ["Bytes", "MetricCatalogue", "NetworkTopology", "SFlow", "Wire"], pure + busy),
        module("Engine/QueryScope", ["AgentRecords", "Bytes", "Labels", "MetricCatalogue", "NetworkTopology", "Wire"], pure + requests),
        module(
            "Engine/ShardEngine",
            [
                "AgentRecords", "BGP", "Bytes", "CPrefetch", "FloodSampling", "FlowLanguage", "Labels", "MetricCatalogue",
                "NetworkTopology", "Packets", "QueryScope", "SFlow", "Wire", "Workloads",
            ],
            pure + busy),
        module("Engine/Network/AgentCoverage", ["AgentRecords", "Bytes", "SFlow", "Wire"], pure),
        module("Engine/Counting/PacketCounting", ["AgentCoverage", "AgentRecords", "Bytes", "Packets", "SFlow", "Vectors", "Wire"], pure),
        module("Engine/Counting/CountingAnalysis", ["AgentRecords", "Bytes", "PacketCounting", "SFlow", "Vectors", "Wire"], pure),
        module("Engine/Hosts/HostLocation", ["AgentRecords", "Bytes", "Packets", "Wire"], pure),
        module(
            "Engine/Network/NetworkModel",
            ["AgentCoverage", "AgentRecords", "Bytes", "CountingAnalysis", "JSON", "Labels", "NetworkTopology", "PacketCounting"], pure,
            exclude: ["README.md"]),
        module(
            "Engine/Queries",
            [
                "AgentRecords", "Bytes", "ExactStatistics", "FloodSampling", "JSON", "Labels", "MetricCatalogue", "NetworkTopology",
                "QueryScope", "SFlow", "ShardEngine", "Wire",
            ], pure
        ),
        module(
            "Engine/History/History",
            [
                "AgentCoverage", "AgentRecords", "BGP", "Bytes", "CPrefetch", "CZstd", "FlowLanguage", "JSON", "Labels", "MetricCatalogue",
                "NetworkTopology", "PacketCounting", "Packets", "QueryScope", "SFlow", "Timestamps", "Vectors", "Wire", "Workloads",
            ],
            pure + busy + quicklyOptimized),

        module(
            "Engine/Counting/CountingScans",
            [
                "AgentCoverage", "AgentRecords", "Bytes", "CountingAnalysis", "FlowLanguage", "History", "NetworkTopology",
                "PacketCounting", "Packets", "QueryScope", "SFlow", "Vectors", "Wire",
            ], pure),
        module(
            "Engine/Hosts/HostScans",
            [
                "AgentCoverage", "AgentRecords", "Bytes", "FlowLanguage", "History", "HostLocation", "Labels", "Packets", "QueryScope",
                "SFlow", "Vectors", "Wire",
            ], pure),
        module("Engine/Health/SamplingScans", ["AgentCoverage", "AgentRecords", "Bytes", "History", "QueryScope", "SFlow", "Wire"], pure),
        module(
            "Engine/GPU/RDMAScans", ["Bytes", "FlowLanguage", "History", "Packets", "QueryScope", "SFlow", "Wire"],
            pure + busy + quicklyOptimized),
        module(
            "Engine/Billing",
            ["AgentCoverage", "AgentRecords", "Bytes", "History", "Labels", "QueryScope", "ResponseCodes", "Vectors", "Wire"],
            pure + busy + quicklyOptimized),
        module(
            "Engine/History/HistoryMessages", ["Billing", "CountingScans", "History", "HostScans", "RDMAScans", "SamplingScans", "Wire"],
            pure + cold),
        module(
            "Engine/Health/FabricHealth",
            [
                "AgentCoverage", "AgentRecords", "Alerts", "Bytes", "FlowLanguage", "HostLocation", "JSON", "Labels", "NetworkModel",
                "NetworkTopology", "Packets",
            ],
            pure),
        module(
            "Engine/GPU/GPUJobs",
            ["AgentRecords", "Bytes", "FabricHealth", "History", "HostLocation", "JSON", "RDMAScans", "ResponseCodes", "Workloads"],
            pure),

        module("Cluster/Membership", ["Bytes", "Wire"], pure + requests, exclude: ["README.md"]),
        module(
            "Cluster/ClusterRPC",
            [
                "BGP", "Bytes", "Clocks", "DataFiles", "ExactStatistics", "Membership", "Queries", "Secrets", "ShardEngine", "Transport",
                "Wire", nioCore, logging,
            ], common),
        module(
            "Cluster/ClusterStore", ["Bytes", "Clocks", "COpenSSL", "CSocket", "CZlib", "DataFiles", "JSON", "OutboundHTTP", "Timestamps"],
            common + requests),

        module(
            "Services/HistoryStorage",
            ["Bytes", "Clocks", "CVectors", "CZlib", "DataFiles", "Datagrams", "History", "ObjectStorage", "RDMAScans", "Wire", logging],
            common + requests + fuzzed),
        module("Services/FlowExport", ["Bytes", "DataFiles", "Datagrams", "FlowLanguage", "Resolver", "ShardEngine"], pure),
        module(
            "Services/ActiveDefinitions",
            [
                "AddressDatabases", "BGP", "Bytes", "Clocks", "DataFiles", "Datagrams", "Definitions", "FlowExport", "FlowLanguage", "JSON",
                "Labels", "MetricCatalogue", "NetworkTopology", "Protection", "QueryScope", "ShardEngine", "Supervision", "YAML",
            ], pure + requests),
        module(
            "Services/BGPSpeaker", ["BGP", "Bytes", "CSocket", "DataFiles", "Transport", nioCore, nioPosix, logging], common + requests),
        module(
            "Services/DatagramForwarding",
            [
                "Bytes", "Clocks", "CSend", "Datagrams", "Definitions", "Membership", "Packets", "Queries", "Resolver", "SFlow",
                "ShardEngine",
            ],
            common + busy),
        module(
            "Services/Ingest",
            [
                "Bytes", "Capture", "Clocks", "ClusterRPC", "CSocket", "DataFiles", "DatagramForwarding", "Datagrams", "Definitions",
                "Membership", "Queries", "SFlow", "Simulator", "Transport", "Wire", nioCore, logging,
            ], common),
        module(
            "Services/Worker",
            [
                "AgentRecords", "BGP", "Bytes", "Clocks", "ClusterRPC", "Datagrams", "ExactStatistics", "FlowLanguage", "History",
                "HistoryMessages", "HistoryStorage", "Labels", "Membership", "MetricCatalogue", "NetworkTopology", "Queries", "QueryScope",
                "ShardEngine", "Supervision", "Transport", "Wire", "Workloads", nioCore, logging,
            ], common),
        module("Services/EventLogs", ["Bytes", "FlowExport", "QueryScope", "ShardEngine"], common + requests),
        module(
            "Services/QueryDistribution",
            [
                "Bytes", "Clocks", "Definitions", "ExactStatistics", "FlowLanguage", "History", "MetricCatalogue", "Queries", "QueryScope",
                "ShardEngine",
            ],
            common + requests),
        module(
            "Services/Monitors",
            [
                "ActiveDefinitions", "AgentCoverage", "AgentRecords", "Billing", "Bytes", "Clocks", "CountingAnalysis", "CountingScans",
                "Definitions", "EventLogs", "FabricHealth", "Facts", "FlowLanguage", "History", "HostLocation", "HostScans", "JSON",
                "Labels", "NetworkModel", "NetworkTopology", "PacketCounting", "Packets", "Queries", "QueryDistribution", "QueryScope",
                "RecordStorage", "ResponseCodes", "SamplingScans", "SFlow", "ShardEngine", "Supervision", "Wire", "Workloads", logging,
            ], common + requests),
        module(
            "Services/GPUMonitoring",
            [
                "AgentRecords", "Bytes", "Clocks", "FabricHealth", "GPUJobs", "History", "MetricCatalogue", "Monitors", "Queries",
                "QueryDistribution", "QueryScope", "RDMAScans", "SFlow", "ShardEngine", "Supervision", "Workloads",
            ], common + requests),
        module(
            "Services/TrafficQueries",
            [
                "ActiveDefinitions", "AgentCoverage", "AgentRecords", "Alerts", "BGP", "Billing", "Bytes", "Clocks", "CountingAnalysis",
                "CountingScans", "Definitions", "EventLogs", "FabricHealth", "Facts", "FlowLanguage", "History", "HostLocation",
                "HostScans", "JSON", "Labels", "MetricCatalogue", "Monitors", "NetworkModel", "NetworkTopology", "OutboundHTTP",
                "PacketCounting", "Queries", "QueryDistribution", "QueryScope", "RecordStorage", "ResponseCodes", "SFlow", "ShardEngine",
                "Supervision", "Workloads", "WorkloadService",
            ], common + requests),
        module(
            "Services/ClusterLeadership",
            [
                "ActiveDefinitions", "AgentRecords", "BGP", "BGPSpeaker", "Bytes", "Clocks", "ClusterRPC", "ClusterStore", "DataFiles",
                "Datagrams", "Definitions", "EventLogs", "ExactStatistics", "FlowLanguage", "History", "HistoryMessages", "JSON",
                "Membership", "NetworkTopology", "Queries", "QueryScope", "ShardEngine", "Supervision", "Transport", "Wire", nioCore,
                logging,
            ], common + requests),
        module(
            "Services/AlertService",
            [
                "AgentRecords", "Alerts", "Bytes", "Clocks", "Definitions", "EventLogs", "FabricHealth", "FlowLanguage", "History", "JSON",
                "Labels", "MetricCatalogue", "Monitors", "NetworkModel", "NetworkTopology", "Notifications", "Protection", "Queries",
                "QueryDistribution", "QueryScope", "RecordStorage", "ShardEngine", "Supervision", "TrafficQueries", logging,
            ], common + requests),
        module(
            "Services/ProtectionService",
            [
                "ActiveDefinitions", "AgentRecords", "Alerts", "BGP", "BGPSpeaker", "Bytes", "Clocks", "CountingAnalysis", "Definitions",
                "EventLogs", "FloodSampling", "FlowLanguage", "History", "JSON", "MetricCatalogue", "Monitors", "NetworkTopology",
                "Notifications", "PacketCounting", "Packets", "Protection", "Queries", "QueryDistribution", "QueryScope", "SFlow",
                "ShardEngine", "Supervision", "Timestamps", logging,
            ], common + requests),
        module(
            "Services/Notifications",
            ["Alerts", "Bytes", "Clocks", "DataFiles", "Definitions", "JSON", "OutboundHTTP", "Timestamps", "Transport", nioCore, logging],
            common + cold),
        module(
            "Services/WorkloadService",
            [
                "Bytes", "Clocks", "ClusterRPC", "ClusterStore", "History", "HostLocation", "HostScans", "JSON", "Monitors", "OutboundHTTP",
                "QueryDistribution", "RecordStorage", "ShardEngine", "Supervision", "Timestamps", "Transport", "Wire", "Workloads", logging,
            ], common + requests),
        module(
            "Services/RecordStorage", ["Bytes", "Clocks", "ClusterStore", "DataFiles", "JSON", "Supervision", logging],
            common + requests),
        module(
            "Services/Backup", ["ClusterLeadership", "CZlib", "DataFiles", "History", "HistoryStorage", "JSON", "Supervision"],
            common + requests),
        module(
            "Services/NetBox",
            [
                "ActiveDefinitions", "AgentRecords", "Bytes", "Clocks", "DataFiles", "Definitions", "FabricHealth", "JSON", "Labels",
                "Monitors", "NetworkModel", "NetworkTopology", "OutboundHTTP", "Supervision",
            ], common + requests),
        module("Services/TopologyImport", ["Bytes", "JSON", "NetworkTopology", "YAML"], pure + requests),
        module(
            "Services/SNMPPolling",
            [
                "AgentRecords", "Bytes", "Clocks", "Datagrams", "FabricHealth", "Labels", "Queries", "QueryDistribution", "QueryScope",
                "ShardEngine", "SNMP", "Supervision", logging,
            ],
            common + requests),
        module("Services/CJavaScript"),
        module(
            "Services/ScriptRuntime", ["Bytes", "CJavaScript", "DataFiles", "Datagrams", "JSON", "OutboundHTTP", "Resolver"],
            common + requests,
            exclude: ["JavaScript"]),

        module(
            "API/HTTPRouter",
            ["Bytes", "JSON", "Labels", "QueryScope", "ResponseCodes", "Transport", nioCore, logging], common + requests),
        module(
            "API/APISupport",
            [
                "ActiveDefinitions", "AgentRecords", "Bytes", "DataFiles", "Definitions", "ExactStatistics", "Facts", "FlowLanguage",
                "History", "HTTPRouter", "JSON", "Labels", "Membership", "MetricCatalogue", "Monitors", "NetworkModel", "Queries",
                "QueryDistribution", "QueryScope", "ResponseCodes", "ShardEngine", "Supervision", "Timestamps", "TrafficQueries",
                "Transport", nioCore,
            ], common + requests),
        module(
            "API/ServerAPI",
            [
                "Alerts", "APISupport", "Bytes", "ClusterLeadership", "ClusterRPC", "Daemon", "Definitions", "EventLogs", "FlowExport",
                "HTTPRouter", "Ingest", "JSON", "Membership", "NetworkModel", "Queries", "QueryDistribution", "QueryScope", "ResponseCodes",
                "SFlow", "ShardEngine", "Supervision", "TrafficQueries", "Transport", nioCore, logging,
            ], common + cold),
        module(
            "API/LabelAPI",
            [
                "ActiveDefinitions", "APISupport", "Bytes", "Definitions", "Facts", "HTTPRouter", "JSON", "Labels", "Monitors",
                "NetworkModel", "NetworkTopology", "QueryDistribution", "QueryScope", "ResponseCodes", "ShardEngine", "Transport",
            ], common + requests),
        module(
            "API/AlertAPI",
            [
                "AgentRecords", "Alerts", "AlertService", "APISupport", "Bytes", "Definitions", "EventLogs", "FlowLanguage", "HTTPRouter",
                "JSON", "Labels", "MetricCatalogue", "NetworkModel", "Notifications", "Queries", "QueryDistribution", "QueryScope",
                "ResponseCodes", "SFlow",
                "ShardEngine", "TrafficQueries", "Transport",
            ], common + requests),
        module(
            "API/RestAPI",
            [
                "AgentRecords", "APISupport", "Bytes", "Definitions", "FlowLanguage", "History", "HTTPRouter", "JSON", "MetricCatalogue",
                "NetworkModel", "Queries", "QueryDistribution", "QueryScope", "ResponseCodes", "SFlow", "ShardEngine", "TrafficQueries",
                "Transport", nioCore,
            ], common + requests),
        module(
            "API/ControlAPI",
            [
                "ActiveDefinitions", "AgentRecords", "APISupport", "BGP", "BGPSpeaker", "Bytes", "DataFiles", "Definitions", "FlowLanguage",
                "History", "HostLocation", "HTTPRouter", "JSON", "LabelAPI", "Membership", "MetricCatalogue", "Monitors", "NetBox",
                "NetworkModel", "NetworkTopology", "Notifications", "Packets", "Protection", "ProtectionService", "Queries",
                "QueryDistribution", "QueryScope", "ResponseCodes", "ShardEngine", "Supervision", "TopologyImport", "TrafficQueries",
                "Transport", "Workloads", "WorkloadService", nioCore,
            ], common + requests),
        module(
            "API/FabricAPI",
            [
                "ActiveDefinitions", "AgentRecords", "AlertAPI", "Alerts", "AlertService", "APISupport", "Bytes", "Clocks",
                "ClusterLeadership", "CountingAnalysis", "CountingScans", "Definitions", "FabricHealth", "Facts", "FlowLanguage", "GPUJobs",
                "GPUMonitoring", "History", "HostLocation", "HTTPRouter", "Ingest", "JSON", "Labels", "Membership", "MetricCatalogue",
                "Migrations", "Monitors", "NetworkModel", "NetworkTopology", "Queries", "QueryDistribution", "QueryScope", "RecordStorage",
                "ResponseCodes", "SFlow", "ShardEngine", "SNMP", "SNMPPolling", "Supervision", "TrafficQueries", "Transport", logging,
            ], common + requests),
        module(
            "API/HistoryAPI",
            [
                "AgentCoverage", "AgentRecords", "APISupport", "Billing", "Bytes", "Capture", "CZlib", "Definitions", "FabricHealth",
                "Facts",
                "FlowLanguage", "History", "HostLocation", "HTTPRouter", "JSON", "Labels", "MetricCatalogue", "Monitors", "NetworkModel",
                "Queries", "QueryDistribution", "QueryScope", "ResponseCodes", "SFlow", "ShardEngine", "Timestamps", "TrafficQueries",
                "Transport", nioCore,
            ], common + requests),
        module(
            "API/Prometheus",
            [
                "ActiveDefinitions", "AgentRecords", "Alerts", "AlertService", "APISupport", "BGP", "BGPSpeaker", "Bytes",
                "ClusterLeadership", "ClusterRPC", "ClusterStore", "Daemon", "Definitions", "FabricHealth", "FlowLanguage", "GPUJobs",
                "GPUMonitoring", "History", "HTTPRouter", "JSON", "LabelAPI", "Labels", "Membership", "MetricCatalogue", "Monitors",
                "Notifications", "Packets", "Protection", "ProtectionService", "Queries", "QueryDistribution", "QueryScope", "ServerAPI",
                "ShardEngine", "TrafficQueries", "Transport", nioCore,
            ], common + requests),
        module(
            "API/Applications",
            [
                "ActiveDefinitions", "Bytes", "CJavaScript", "Clocks", "ClusterStore", "DataFiles", "HTTPRouter", "JSON", "ScriptRuntime",
                "Supervision", "Transport", "YAML", nioCore, nioPosix, logging,
            ], common + cold),
        module(
            "API/Access",
            [
                "Bytes", "CCrypt", "Clocks", "ClusterStore", "COpenSSL", "DataFiles", "HTTPRouter", "JSON", "RecordStorage",
                "ResponseCodes", "Secrets", "Supervision", "Transport", nioCore, logging,
            ], common + requests),
        module("API/CPages"),
        module(
            "API/WebUI", ["Bytes", "CMD4C", "CPages", "DataFiles", "HTTPRouter", "Transport", nioCore], common + cold,
            exclude: ["Pages", "README.md", "Widgets", "libraries.txt"]),

        module("weir/Benchmarks", ["Bytes", "Capture", "NetworkTopology", "Packets", "SFlow", "ShardEngine"], common),
        module("weir/Diagnosis", ["Bytes", "JSON", "ResponseCodes"], pure + cold),
        module("weir/Settings", ["Bytes", "DataFiles"], pure + cold),
        program(
            "weir/Program",
            [
                "Access", "ActiveDefinitions", "AgentRecords", "AlertAPI", "AlertService", "APISupport", "Applications", "Backup",
                "Benchmarks", "BGP", "BGPSpeaker", "Bytes", "Capture", "Clocks", "ClusterLeadership", "ClusterRPC", "ClusterStore",
                "ControlAPI", "CSocket", "DataFiles", "DatagramForwarding", "Datagrams", "Definitions", "Diagnosis", "EventLogs",
                "FabricAPI",
                "FabricHealth", "FlowExport", "FlowLanguage", "GPUMonitoring", "History", "HistoryAPI", "HistoryStorage", "HostLocation",
                "HTTPRouter", "Ingest", "JSON", "LabelAPI", "Labels", "Membership", "MetricCatalogue", "Monitors", "NetBox", "NetworkModel",
                "NetworkTopology", "Notifications", "ObjectStorage", "OutboundHTTP", "Prometheus", "ProtectionService", "Queries",
                "QueryDistribution", "QueryScope", "RecordStorage", "Resolver", "RestAPI", "ScriptRuntime", "Secrets", "ServerAPI",
                "Settings", "SFlow", "ShardEngine", "Simulator", "SNMP", "SNMPPolling", "Supervision", "Timestamps", "TrafficQueries",
                "Transport", "WebUI", "Wire", "Worker", "Workloads", "WorkloadService", "YAML", nioCore, nioPosix, logging,
            ]),

        tests("Support/BytesTests", ["Bytes", "SeededRandom"]),
        tests("Support/DatagramsTests", ["Bytes", "Clocks", "Datagrams"]),
        tests("Support/ExactStatisticsTests", ["ExactStatistics", "SeededRandom"]),
        tests("Support/JSONTests", ["JSON", "SeededRandom"]),
        tests("Support/SupervisionTests", ["Clocks", "FairWaiting", "SimulatedTime", "Supervision", logging, memoryLog]),
        tests("Support/WireTests", ["Bytes", "SeededRandom", "Wire"]),

        tests(
            "Protocols/AddressDatabasesTests", ["AddressDatabases", "Bytes", "SeededRandom"], exclude: ["Databases", "make-databases.py"]),
        tests("Protocols/BGPTests", ["BGP", "Bytes", "SeededRandom"]),
        tests("Protocols/CaptureTests", ["Bytes", "Capture", "Simulator"]),
        tests("Protocols/PacketsTests", ["Bytes", "DatagramBuilding", "PacketBuilding", "Packets", "SeededRandom"]),
        tests("Protocols/SFlowTests", ["Bytes", "DatagramBuilding", "SeededRandom", "SFlow"]),
        tests("Protocols/SNMPTests", ["Bytes", "Queries", "SNMP", "SNMPPolling"]),
        tests(
            "Protocols/TransportTests",
            ["COpenSSL", "FairWaiting", "OutboundHTTP", "SeededRandom", "Transport", nioCore, nioEmbedded, nioPosix, logging]),

        tests("Engine/AlertsTests", ["Alerts", "Bytes", "Definitions", "JSON", "SeededRandom"]),
        tests(
            "Engine/DefinitionsTests",
            [
                "BGP", "Bytes", "DatagramBuilding", "Definitions", "FlowLanguage", "JSON", "Labels", "NetworkTopology", "Protection",
                "SeededRandom", "Timestamps", "Wire",
            ]),
        tests(
            "Engine/FabricHealthTests",
            [
                "AgentCoverage", "AgentRecords", "Bytes", "CountingAnalysis", "DatagramBuilding", "Definitions", "FabricHealth",
                "FlowLanguage", "HostLocation", "JSON", "Labels", "NetworkModel", "NetworkTopology", "PacketBuilding", "Queries",
                "SeededRandom", "SFlow", "ShardEngine",
            ]),
        tests("Engine/FactsTests", ["Bytes", "Definitions", "Facts", "History", "JSON", "Labels", "SeededRandom", "Wire"]),
        tests(
            "Engine/FlowLanguageTests",
            [
                "BGP", "Bytes", "Capture", "DatagramBuilding", "FlowLanguage", "Labels", "PacketBuilding", "Packets", "SeededRandom",
                "SFlow", "Workloads",
            ]),
        tests("Engine/GPUJobsTests", ["FabricHealth", "GPUJobs", "SeededRandom"]),
        tests(
            "Engine/HistoryTests",
            [
                "AgentCoverage", "AgentRecords", "Billing", "Bytes", "Capture", "CountingAnalysis", "CountingScans", "CZlib", "DataFiles",
                "DatagramBuilding", "Datagrams", "Definitions", "Facts", "FlowLanguage", "History", "HistoryStorage", "HostLocation",
                "HostScans", "Labels", "NetworkModel", "NetworkTopology", "ObjectStorage", "PacketBuilding", "PacketCounting", "Packets",
                "Queries", "QueryScope", "RDMAScans", "ResponseCodes", "SamplingScans", "SeededRandom", "SFlow", "ShardEngine", "Vectors",
                "Wire", "Workloads", logging,
            ]),
        tests("Engine/MigrationsTests", ["JSON", "Migrations"]),
        tests(
            "Engine/NetworkModelTests",
            [
                "AgentCoverage", "AgentRecords", "Bytes", "CountingAnalysis", "HostLocation", "NetworkModel", "PacketCounting",
                "SeededRandom", "SFlow", "ShardEngine", "Wire",
            ]),
        tests(
            "Engine/ProtectionTests",
            ["Bytes", "FloodSampling", "MitigationBench", "Packets", "Protection", "SeededRandom", "SFlow", "Wire"]),
        tests(
            "Engine/QueriesTests",
            [
                "AgentRecords", "Bytes", "Capture", "DatagramBuilding", "ExactStatistics", "FlowLanguage", "Labels", "MetricCatalogue",
                "Queries", "QueryScope", "SeededRandom", "SFlow", "ShardEngine", "Wire",
            ]),
        tests(
            "Engine/ShardEngineTests",
            [
                "AgentRecords", "Bytes", "Capture", "DatagramBuilding", "Definitions", "FloodSampling", "FlowLanguage", "JSON", "Labels",
                "Membership", "MetricCatalogue", "NetworkTopology", "PacketBuilding", "QueryScope", "SeededRandom", "SFlow", "ShardEngine",
                "Wire",
            ]),
        tests("Engine/WorkloadsTests", ["Bytes", "SeededRandom", "Wire", "Workloads"]),

        tests("Cluster/ClusterRPCTests", ["ClusterRPC", "Membership", "ShardEngine", "Transport", "Wire"]),
        tests(
            "Cluster/ClusterStoreTests",
            [
                "ActiveDefinitions", "BGP", "Bytes", "Clocks", "ClusterLeadership", "ClusterStore", "DataFiles", "Definitions",
                "FairWaiting", "SeededRandom", "Timestamps", nioCore, nioPosix, logging,
            ], exclude: ["fake_kubernetes.py"]),
        tests("Cluster/MembershipTests", ["Membership", "SeededRandom", "Wire"]),

        tests(
            "Services/ActiveDefinitionsTests",
            [
                "ActiveDefinitions", "AgentRecords", "APISupport", "Bytes", "Capture", "Clocks", "ClusterLeadership", "ClusterStore",
                "ControlAPI", "DataFiles", "DatagramBuilding", "Definitions", "EventLogs", "FairWaiting", "FlowLanguage", "HTTPRouter",
                "Ingest", "JSON", "MetricCatalogue", "Monitors", "NetworkTopology", "QueryDistribution", "QueryScope", "RestAPI",
                "SeededRandom", "ServerAPI", "SFlow", "ShardEngine", "TrafficQueries", "Transport", "Worker", nioCore, logging,
            ]),
        tests(
            "Services/AlertServiceTests",
            [
                "ActiveDefinitions", "AgentRecords", "Alerts", "AlertService", "Bytes", "Clocks", "DatagramBuilding", "Definitions",
                "EventLogs", "FabricHealth", "FairWaiting", "FlowLanguage", "History", "Ingest", "JSON", "MetricCatalogue", "Monitors",
                "NetworkTopology", "Notifications", "PacketBuilding", "Queries", "QueryDistribution", "QueryScope", "RecordStorage",
                "SeededRandom", "SFlow", "ShardEngine", "SimulatedTime", "Supervision", "TrafficQueries", "Wire", "Worker", "Workloads",
                logging,
            ]),
        tests(
            "Services/FlowExportTests",
            ["AgentRecords", "Bytes", "FairWaiting", "FlowExport", "FlowLanguage", "SeededRandom", "SFlow", "ShardEngine"]),
        tests(
            "Services/IngestTests",
            [
                "Bytes", "Capture", "Clocks", "ClusterRPC", "DatagramBuilding", "Datagrams", "FairWaiting", "Ingest", "Membership",
                "DatagramForwarding", "SeededRandom", "SFlow", nioCore, nioPosix, logging,
            ]),
        tests("Services/MonitorsTests", ["AgentRecords", "Bytes", "FabricHealth", "History", "Monitors", "Wire"]),
        tests(
            "Services/RecordStorageTests",
            [
                "Clocks", "ClusterStore", "FairWaiting", "JSON", "RecordStorage", "SeededRandom", "SimulatedTime", "Supervision", logging,
                memoryLog,
            ]),
        tests("Services/ScriptRuntimeTests", ["ScriptRuntime", "SeededRandom"]),
        tests("Services/TopologyImportTests", ["Definitions", "JSON", "NetworkTopology", "TopologyImport"]),
        tests("Services/TrafficQueriesTests", ["TrafficQueries"]),
        tests(
            "Services/WorkerTests",
            [
                "AgentRecords", "Bytes", "Capture", "Clocks", "ClusterLeadership", "ClusterRPC", "ClusterStore", "DatagramBuilding",
                "Datagrams", "Definitions", "EventLogs", "ExactStatistics", "FairWaiting", "FlowLanguage", "History", "HistoryStorage",
                "JSON", "Membership", "MetricCatalogue", "NetworkTopology", "Queries", "QueryDistribution", "QueryScope", "SeededRandom",
                "SFlow", "ShardEngine", "Transport", "Wire", "Worker", nioCore, nioPosix, logging,
            ]),

        tests(
            "API/AccessTests",
            [
                "Access", "Bytes", "HTTPRouter", "JSON", "RecordStorage", "Secrets", "SeededRandom", "Supervision", "Transport", nioCore,
                logging, memoryLog,
            ]),
        tests(
            "API/RestAPITests",
            [
                "ActiveDefinitions", "AgentRecords", "AlertAPI", "APISupport", "Bytes", "Capture", "Clocks", "ControlAPI",
                "DatagramBuilding", "Definitions", "EventLogs", "FairWaiting", "FlowLanguage", "HTTPRouter", "Ingest", "JSON",
                "MetricCatalogue", "Monitors", "Prometheus", "QueryDistribution", "QueryScope", "ResponseCodes", "RestAPI", "SeededRandom",
                "ServerAPI", "SFlow", "ShardEngine", "SimulatedTime", "TrafficQueries", "Transport", "WebUI", "Worker", nioCore, logging,
                memoryLog,
            ]),

        tests("weir/DiagnosisTests", ["Diagnosis", "JSON"]),
        tests("weir/SettingsTests", ["SeededRandom", "Settings"]),

        helper("Helpers/CSerialRun"),
        helper("Helpers/DatagramBuilding", ["Bytes", "Capture", "SFlow", "Simulator"], common + busy),
        helper("Helpers/FairWaiting", ["CSerialRun"], common),
        helper("Helpers/PacketBuilding", [], common + busy),
        helper("Helpers/SeededRandom", [], common + busy),
        helper("Helpers/SimulatedTime", ["Clocks"], common),

        helper("Benches/MitigationBench", ["Bytes", "FloodSampling", "Packets", "Protection", "SeededRandom", "SFlow"], common + busy),
        .executableTarget(
            name: "incident-bench",
            dependencies: [
                "ActiveDefinitions", "AgentRecords", "Alerts", "AlertService", "Bytes", "Clocks", "Definitions", "EventLogs",
                "FabricHealth", "FlowLanguage", "GPUJobs", "GPUMonitoring", "History", "JSON", "MetricCatalogue", "Monitors",
                "NetworkTopology", "Notifications", "Queries", "QueryDistribution", "QueryScope", "RDMAScans", "RecordStorage",
                "SeededRandom", "ShardEngine", "Simulator", "Supervision", "TrafficQueries", "Wire", "Workloads", logging,
            ],
            path: "Tests/Benches/IncidentBench", exclude: ["README.md"], swiftSettings: common, linkerSettings: standalone),
    ],
    swiftLanguageModes: [.v6]
)

for target in package.targets where testable.contains(target.name) {
    target.swiftSettings?.append(.unsafeFlags(["-enable-testing"], .when(configuration: .release)))
}
for target in package.targets where target.isTest {
    // Optimizing the tests would take far longer than running them. The package manager needs an index, but only of our code.
    let unoptimized = wholeModules + ["-Onone", "-index-ignore-system-modules"]
    let release = BuildSettingCondition.when(configuration: .release)
    target.swiftSettings?.append(isMeasuring ? .define("FIGURES", release) : .unsafeFlags(unoptimized, release))
    target.linkerSettings = [.unsafeFlags(["-use-ld=lld"], release)]
}

if isFuzzing {
    // The fuzzer needs only a few files of these modules. The folder of the same name in Tests/Fuzz links to them and replaces the
    // module, which saves building the rest and NIO's networking.
    let excerpts: KeyValuePairs<String, [Target.Dependency]> = [
        "Access": ["Bytes", "CCrypt", "COpenSSL", "HTTPRouter"],
        "ClusterStore": ["Bytes", "COpenSSL", "CZlib", "DataFiles", "JSON"],
        "DatagramForwarding": ["Bytes", "Definitions", "Packets", "Queries", "SFlow", "ShardEngine"],
        "HTTPRouter": ["Bytes"],
        "APISupport": ["History", "Timestamps"],
        "Transport": ["Bytes", "CZlib", nioCore],
    ]
    for (name, dependencies) in excerpts {
        package.targets.removeAll { $0.name == name }
        package.targets.append(.target(name: name, dependencies: dependencies, path: "Tests/Fuzz/\(name)", swiftSettings: common))
    }
    // A test run would spend far longer optimizing these than it spends fuzzing them. The history's modules are optimized, because
    // each of their inputs is opened, queried and merged.
    let unoptimized =
        excerpts.map(\.key) + [
            "Alerts", "Definitions", "Migrations", "NetworkModel", "NetworkTopology", "Protection", "Queries", "Settings", "TopologyImport",
            "YAML", "CountingAnalysis", "CountingScans", "HostLocation", "HostScans", "PacketCounting", "RDMAScans", "SamplingScans",
        ]
    for target in package.targets where unoptimized.contains(target.name) {
        target.swiftSettings?.append(.unsafeFlags(instrumentation + ["-Onone", "-enable-testing"]))
    }
    package.targets.append(
        .executableTarget(
            name: "weir-fuzz",
            dependencies: [
                "Access", "AgentRecords", "Alerts", "BGP", "Billing", "Bytes", "Capture", "ClusterStore", "CountingScans", "DataFiles",
                "DatagramForwarding", "Datagrams", "Definitions", "ExactStatistics", "FlowLanguage", "History", "HistoryMessages",
                "HistoryStorage", "HTTPRouter", "JSON", "Membership", "MetricCatalogue", "NetworkTopology", "Packets", "Queries",
                "QueryScope", "RDMAScans", "APISupport", "Settings", "SFlow", "ShardEngine", "Timestamps", "TopologyImport", "Transport",
                "Wire", nioCore, logging,
            ],
            path: "Tests/Fuzz",
            exclude: ["corpus", "corpus.py"] + excerpts.map(\.key),
            swiftSettings: common + [.unsafeFlags(instrumentation + ["-parse-as-library"])],
            // gold, the default linker, fails on the instrumented objects; lld comes with the toolchain.
            linkerSettings: [.unsafeFlags(["-sanitize=fuzzer,address", "-use-ld=lld"])]))
}
