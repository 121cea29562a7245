// Whatever changes between two scans, cached columns give the results of the general path, which has no cache.

import Bytes
import DatagramBuilding
import FlowLanguage
import Labels
import NetworkTopology
import PacketBuilding
import PacketCounting
import QueryScope
import SeededRandom
import Testing
import Vectors

@testable import History

private struct ChangingNetwork {
    enum Change: CaseIterable { case samples, range, rules, labels, pastLabels, accessPorts, groups, hosts, pastHosts }

    let history = RecordedHistory()
    var random: SeededGenerator
    private var datagramCount: UInt32 = 0
    private var from = start
    private var schedule = CountingSchedule(always: .countingAll)
    private var environment = FlowEnvironment(seed: 1)
    private var labels = LabelTable()
    private var facts = PastFacts()

    private static let agents = [IPAddress(v4: 1), IPAddress(v4: 2)]
    /// The last two are an unknown and the internal interface.
    private static let inputs: [UInt32] = [1, 1, 2, 3, 0, 0x3FFF_FFFF]
    private static let hostCount: UInt32 = 3
    private static let firstHost: UInt32 = 0x0A00_0000

    init(seed: UInt64) {
        random = SeededGenerator(seed: seed)
        for _ in 0..<2 { record() }
    }

    private mutating func number(below limit: UInt32) -> UInt32 { .random(in: 0..<limit, using: &random) }
    private mutating func host() -> IPAddress { IPAddress(v4: Self.firstHost + number(below: Self.hostCount)) }
    private mutating func time() -> Int64 { start + Int64(number(below: datagramCount)) * second }
    private mutating func name() -> String { "name\(number(below: 100))" }

    private mutating func changing<Value>(from first: Value, to last: Value) -> Dated<Value?> {
        var timeline = Dated<Value?>(first)
        timeline.set(last, from: time())
        return timeline
    }

    private mutating func record() {
        for _ in 0..<20 {
            datagramCount += 1
            var samples: [Framed] = []
            for index in 0..<UInt32(6) {
                var packet = ipv4(17, udp(1_000 + Int(number(below: 3)), 2))
                packet.replaceSubrange(12..<16, with: [10, 0, 0, UInt8(number(below: Self.hostCount))])
                samples.append(
                    .packetSample(
                        6 * datagramCount + index, ethernet(0x0800, packet), length: 100 + number(below: 900),
                        input: Self.inputs[Int(index)]))
            }
            let agent = Self.agents[Int(datagramCount % 2)]
            let datagram = Datagram(agent: agent, sequence: datagramCount, uptime: 1_000 * datagramCount, samples)
            history.ingest(datagram.bytes, at: start + Int64(datagramCount) * second)
        }
        history.store.compact()
    }

    private mutating func rules() -> CountingRules {
        var rules = CountingRules()
        let verdict = CountingVerdict(isCounted: !random.chance(3), uncertainty: Double(number(below: 3)) / 2)
        rules.byClass = rules.byClass.map { _ in verdict }
        return rules
    }

    mutating func apply(_ change: Change) throws {
        let address = host()
        switch change {
        case .samples: record()
        case .range: from = min(time(), time())
        case .rules: schedule.periods = [CountingPeriod(0..<time(), rules())]
        case .labels:
            let prefix = try #require(AddressPrefix(address, length: 32))
            labels.prefixes = PrefixLabels([prefix: ["pod": name()]])
            let ports: [UInt32: LabelSet] = random.chance(2) ? [2: ["pod": name()]] : [:]
            let device = DeviceLabels(name: "leaf", labels: ["pod": name()], ports: ports)
            labels.devices[Self.agents[0]] = device
        case .pastLabels:
            var devices: [IPAddress: PortTimelines<String?>] = [:]
            let ports: [UInt32: Dated<String?>] = random.chance(2) ? [2: Dated(name())] : [:]
            for agent in Self.agents {
                devices[agent] = PortTimelines(device: changing(from: name(), to: name()), ports: ports)
            }
            facts.labels["pod"] = DatedLabel(devices: devices, prefixes: nil)
        case .accessPorts:
            let ports = Self.agents.map { LabelTable.AccessPort(agent: $0, ifIndex: 1) }
            facts.accessPorts = [address: changing(from: ports[0], to: ports[1])]
        case .groups: environment.groups["site"] = try AddressGroups([(name(), ["\(address)"])])
        case .hosts: _ = environment.primaryAddresses.apply([address: host()], to: nil, giving: 1)
        case .pastHosts: facts.primaryAddresses = [address: changing(from: host(), to: host())]
        }
    }

    /// The total of each cell, including the margins.
    func totals(_ query: HistoryFlowsQuery) throws -> [String: Double] {
        var query = query
        query.schedule = schedule
        let context = ScanContext(
            store: history.store, environment: environment, topology: .empty, routes: nil, labels: labels
        ) { false }
        let selection = Selection(agents: .all, times: [Intervals(from..<query.interval.upperBound)], facts: facts)
        let table = try FlowScan.totals(of: [FlowQueryRun(query).scan], selection, context)[0].cells
        let cells = table.exported(table.nonemptyCells)
        return (0..<cells.index.count).reduce(into: [:]) { totals, cell in
            totals["\(cells.index.key(cell)) \(cells.index.origin(cell).kind)"] = cells.tallies.value(cell)
        }
    }
}

@Suite struct ColumnCaching {
    private static let keys = [
        ["null:[label:ipsource:pod]:-", "null:udpsourceport:-"], ["mask:ipsource:31", "null:ipprotocol:-"],
        ["group:ipsource:site"],
        ["hostaddress:[or:ipsource:ip6source]"], ["null:[label:inputifindex:pod]:-", "agent"],
    ]

    private static let filters = [
        "udpsourceport=1000", "ipsource=10.0.0.1", "ipsource=10.0.0.2&direction=ingress", "ipsource=10.0.0.9",
        "ipsource=10.0.0.1&group:ipsource:site=null", "ipsource=10.0.0.1&label:ipsource:pod=null",
    ]

    @Test(arguments: 0..<UInt64(4))
    func resultsFollowEveryChange(seed: UInt64) throws {
        var network = ChangingNetwork(seed: seed)
        let changes = Array(repeating: ChangingNetwork.Change.allCases, count: 3).joined()
        for change in changes.shuffled(using: &network.random) {
            try network.apply(change)
            for keys in Self.keys {
                var query = HistoryFlowsQuery(mode: .dedup)
                query.definition.keys = keys
                if network.random.chance(2) {
                    query.definition.filter = Self.filters.randomElement(using: &network.random)
                }
                let expected = try network.totals(query.readingOriginals)
                for _ in 0..<2 { #expect(try network.totals(query) == expected, "\(keys) after \(change)") }
            }
        }
        #expect(network.history.store.columnCache.hitCount > 0)
    }

    @Test func repeatedScanOnlyReadsTheCache() throws {
        let network = ChangingNetwork(seed: 1)
        let cache = network.history.store.columnCache
        var query = HistoryFlowsQuery(keys: "mask:ipsource:31", mode: .dedup)
        query.isExact = true
        #expect(try network.totals(query).count == 2)
        #expect(cache.byteCount == 0)
        query.isExact = false
        _ = try network.totals(query)
        let byteCount = cache.byteCount
        _ = try network.totals(query)
        #expect(cache.hitCount > 0)
        #expect(cache.byteCount == byteCount)
        #expect(network.history.store.releaseScanResults())
        #expect(cache.byteCount == 0)
    }

    @Test(arguments: ["10.0.0.1", "10.0.0.9"]) func queriesShareTheRowsOfAnAddress(address: String) throws {
        let network = ChangingNetwork(seed: 1)
        var query = HistoryFlowsQuery(keys: "udpsourceport")
        query.definition.filter = "ipsource=\(address)"
        _ = try network.totals(query)
        query.definition.keys = ["ipdestination"]
        #expect(try network.totals(query) == network.totals(query.readingOriginals))
        #expect(network.history.store.columnCache.hitCount > 0)
    }

    @Test func memoryIsBounded() throws {
        let cache = ColumnCache(historyBytes: 1 << 20)
        let codes = Vector(indicesBelow: 1_000)
        let made = DerivedColumn(codes) { $0 }
        let column = try #require(made)
        for key in 0..<100 {
            cache.insert(column, as: key)
            #expect(cache.byteCount <= cache.bytesMax)
            #expect(cache.column(key, of: Int.self)?.valueOfRow == codes)
        }
    }
}
