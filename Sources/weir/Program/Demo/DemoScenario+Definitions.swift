// What the operator of the simulated network would have defined: its topology, labels, workloads and protection.

internal import ActiveDefinitions
internal import Bytes
internal import Clocks
internal import Definitions
internal import JSON
internal import NetworkTopology
internal import Settings
internal import Simulator
internal import WorkloadService
internal import Workloads

extension DemoScenario {
    /// The default mode alerts without mitigating. The console's form shows this group.
    static var protection: ProtectionDefinition {
        get throws {
            try ProtectionDefinition.none.protecting(["203.0.113.0/24"], as: ProtectionDefinition.commandLineGroup)
        }
    }

    /// Replaces nothing that the user has defined.
    func define(in service: DefinitionService) async throws {
        let set = await service.current
        if set.protection == .none, detectsPastAttack(with: set) {
            try await service.apply(.put(name: "", .protection(Self.protection)))
        }
        guard set.topology.isEmpty else { return }
        try await service.apply(.put(name: "", .topology(of: networks(start: 0))))
        for (name, text) in labelRules {
            let rule = try Definition(.label, json: RelaxedJSON.parse(Array(text.utf8), sizeMax: .max))
            try await service.apply(.put(name: "demo-\(name)", rule))
        }
    }

    /// They have run since before the history.
    func assignWorkloads(in service: WorkloadService) async throws {
        guard isComplete else { return }
        let start = SteadyClock.now - 2 * DemoHistory.length
        let workloads = workloadAddresses.map { name, addresses in
            Workload(
                name: name, start: start, addresses: addresses.compactMap { AddressPrefix($0) },
                labels: ["namespace": String(name.prefix { $0 != "/" })])
        }
        try await service.update { table in for workload in workloads { table.insert(workload) } }
    }

    private var workloadAddresses: [String: [String]] {
        func inEachRack(host: Int) -> [String] {
            (1...fabric.leaves).flatMap { rack in ["10.1.\(rack).\(host)", "fd00:1:\(rack)::\(host)"] }
        }
        return [
            "shop/frontend": inEachRack(host: 1), "shop/api": inEachRack(host: 2),
            "storage/objects": inEachRack(host: 3), "analytics/batch": inEachRack(host: 4),
            "acme/web": ["203.0.113.0/26", "203.0.113.128/26"], "birchwood/backup": ["203.0.113.64/26"],
            "cobalt/video": ["203.0.113.192/26"],
        ]
    }

    private var labelRules: [(name: String, json: String)] {
        settings.demo == .gpu ? Self.gpuRules : Self.fabricRules + (isComplete ? Self.edgeRules : [])
    }

    private static let fabricRules: [(name: String, json: String)] = [
        ("site", #"{"switches":["leaf*","spine*","host*"],"labels":{"site":"ams1"}}"#),
        ("racks", #"{"name":"^leaf([0-9]+)$","labels":{"rack":"rack$1"}}"#),
        ("web", #"{"switches":["leaf*"],"ports":["swp1","swp2"],"labels":{"tenant":"web"}}"#),
        ("storage", #"{"switches":["leaf*"],"ports":["swp3"],"labels":{"tenant":"storage"}}"#),
        ("analytics", #"{"switches":["leaf*"],"ports":["swp4"],"labels":{"tenant":"analytics"}}"#),
    ]

    private static let edgeRules: [(name: String, json: String)] = [
        ("edge", #"{"switches":["edge*"],"labels":{"site":"fra1"}}"#),
        ("northlink", #"{"ports":["edge1:swp1"],"labels":{"provider":"northlink"}}"#),
        ("transglobe", #"{"ports":["edge2:swp1"],"labels":{"provider":"transglobe"}}"#),
        ("acme", #"{"ports":["edge1:swp3","edge2:swp3"],"labels":{"customer":"acme"}}"#),
        ("birchwood", #"{"ports":["edge1:swp4"],"labels":{"customer":"birchwood"}}"#),
        ("cobalt", #"{"ports":["edge2:swp4"],"labels":{"customer":"cobalt"}}"#),
        ("acme-prefixes", #"{"prefixes":["203.0.113.0/26","203.0.113.128/26"],"labels":{"customer":"acme"}}"#),
        ("birchwood-prefixes", #"{"prefixes":["203.0.113.64/26"],"labels":{"customer":"birchwood"}}"#),
        ("cobalt-prefixes", #"{"prefixes":["203.0.113.192/26"],"labels":{"customer":"cobalt"}}"#),
    ]

    private static let gpuRules: [(name: String, json: String)] = [
        ("rails", #"{"name":"^(rail[0-9]+)-leaf([0-9]+)$","labels":{"rail":"$1","rack":"rack$2"}}"#)
    ]
}
