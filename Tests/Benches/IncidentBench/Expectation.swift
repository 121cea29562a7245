// What the receiver should get for each planted cause, derived from the scenario alone. README.md explains the rules.

struct Expectation {
    /// Where a page may place the cause: a port, a switch, or Weir itself.
    struct Place: Equatable {
        var node: Int?, ifIndex: UInt32?
    }

    let title: String
    let start: Double, end: Double
    /// The kinds of problem or the threshold that describe it, and its places.
    let names: [String], places: [Place]
    /// The ports that it congests. A page about them is about this cause.
    var effects: [Place] = []
    /// When the page is due. It is detectable if it lasts until then.
    var due = Double.infinity
    /// When the page must have arrived, when it must be critical, and when it must be resolved.
    var pageDeadline = Double.infinity, criticalDeadline = Double.infinity, resolveDeadline = Double.infinity
    /// Whether another event may hide it or explain it, so that any number of pages is right.
    var isAmbiguous = false
    /// Whether nothing delayed its page.
    var isUndisturbed = false
    var pollingInterval = 0.0

    var isDetectable: Bool { due <= end && due.isFinite && !isAmbiguous }
}

struct Expectations {
    private typealias Period = (start: Double, end: Double)

    private let scenario: Scenario, lostPolls: [LostPoll]
    private var fabric: Fabric { scenario.fabric }

    static let congestion = ["saturation", "discards", "ecmp_imbalance", "lag_imbalance"]
    /// The allowances of the targets.
    private static let processing = 10.0, receiverReturn = 120.0
    /// A port that is down when Weir returns may be negotiating, and so may those of a switch that has just booted.
    private static let negotiation = 30.0, boot = 60.0

    init(_ scenario: Scenario, lostPolls: [LostPoll]) {
        self.scenario = scenario
        self.lostPolls = lostPolls
    }

    var all: [Expectation] { scenario.events.flatMap(expectations) + scenario.collectorEvents.compactMap(expectation) }

    // MARK: Time

    /// The periods in which Weir cannot learn about these switches, or cannot notify.
    private func outages(affecting nodes: [Int]) -> [Period] {
        scenario.collectorEvents.filter { nodes.contains(where: $0.includes) }.compactMap { event in
            if event.kind == .clockStep, abs(event.step) < 600 { return nil }
            guard event.kind == .storeOutage else { return (event.start, event.end) }
            return scenario.isCluster && event.end > event.start + Collector.leaseSeconds
                ? (event.start, event.end) : nil
        }
    }

    /// When something that takes `need` seconds of observation is complete, if each interruption makes it start again.
    private func finish(_ need: Double, from start: Double, despite interruptions: [Period], interval: Double) -> Double
    {
        interruptions.sorted { $0.start < $1.start }.reduce(start + need) { due, gap in
            gap.start <= due && gap.end > start - 2 * interval - Expectations.negotiation
                ? max(due, max(start, gap.end) + need + interval + Expectations.negotiation) : due
        }
    }

    /// When a message that is due must have arrived.
    private func delivery(of due: Double, since start: Double) -> Double {
        scenario.receiverEvents.reduce(due) { due, event in
            guard event.start <= due, event.end + Expectations.receiverReturn > start else { return due }
            let retry = outages(affecting: Array(fabric.switches.indices)).filter {
                $0.start <= event.end + Expectations.receiverReturn
            }
            return max(
                due + event.seconds,
                (retry.map(\.end) + [event.end]).max().map { $0 + Expectations.receiverReturn } ?? 0)
        }
    }

    // MARK: Fabric

    private func place(_ port: Int) -> Expectation.Place {
        .init(node: fabric.ports[port].node, ifIndex: fabric.ports[port].ifIndex)
    }

    /// The ports of cables, with their LAGs.
    private func places(of cables: [Int]) -> [Expectation.Place] {
        cables.flatMap { cable in
            let ports = fabric.cables[cable].ports
            let nodes = fabric.nodes(of: cable)
            guard fabric.ports[ports[0]].isLAGMember else { return ports.map(place) }
            return ports.map(place) + [
                .init(node: nodes[0], ifIndex: Fabric.lagIndex),
                .init(node: nodes[1], ifIndex: Fabric.lagIndex + UInt32(nodes[0])),
            ]
        }
    }

    private func cables(of event: FabricEvent) -> [Int] {
        if event.kind.isOfSwitch { return fabric.cables.indices.filter { fabric.nodes(of: $0).contains(event.target) } }
        return event.kind == .recabling ? [event.target, event.otherCable] : [event.target]
    }

    /// The uplinks that take over the traffic of the failed ones. Only those of busy leaves are congested by that.
    private func detours(around event: FabricEvent) -> [Expectation.Place] {
        guard event.kind.takesLinksDown else { return [] }
        let leaves = cables(of: event).filter { fabric.cables[$0].spinePort != nil }.map(fabric.leaf).filter(
            fabric.isBusy)
        let uplinks = fabric.cables.indices.filter {
            fabric.cables[$0].spinePort != nil && leaves.contains(fabric.leaf(of: $0))
        }
        return places(
            of: uplinks
                + scenario.events.filter { $0.kind == .recabling }.map(cables).filter {
                    $0.contains(where: uplinks.contains)
                }.joined())
    }

    private func expectations(for event: FabricEvent) -> [Expectation] {
        let cables = cables(of: event)
        let title = scenario.describe(event)
        func expect(_ names: [String], at places: [Expectation.Place]) -> Expectation {
            var expectation = Expectation(
                title: title, start: event.start, end: event.end, names: names, places: places)
            expectation.effects = detours(around: event)
            setDeadlines(of: &expectation, event)
            return expectation
        }
        switch event.kind {
        case .agentRestart, .drain, .clearedCounters: return []
        case .shutdown:
            // Congestion that maintenance causes is real, but it is not judged.
            var congestion = Expectation(
                title: title, start: event.start, end: event.lastEffect, names: Expectations.congestion,
                places: detours(around: event))
            congestion.isAmbiguous = true
            return congestion.places.isEmpty ? [] : [congestion]
        case .recabling: return fabric.isTopologyConfigured ? [expect(["miscabling"], at: places(of: cables))] : []
        case .switchSilent, .switchDown: return [expect(["switch_silent"], at: [.init(node: event.target)])]
        case .linkDown, .hostPortDown: return [expect(["link_down"], at: fabric.cables[event.target].ports.map(place))]
        case .linkFlap:
            return [expect(["link_down", "link_flapping"], at: fabric.cables[event.target].ports.map(place))]
        case .errors: return [expect(["errors"], at: [place(event.port)])]
        case .discards: return [expect(["discards"], at: [place(event.port)])]
        case .darkLane: return [expect(["optical_power"], at: [place(event.port)])]
        case .silentLoss: return [expect(["silent_loss"], at: [place(event.port)])]
        case .pfc: return [expect(["pfc_pause"], at: places(of: cables))]
        case .broadcastStorm: return [expect(["storm"], at: [place(event.port)])]
        case .saturation, .ecmpImbalance, .lagImbalance:
            let threshold =
                fabric.cables[event.target].spinePort == nil ? [expect(["busy"], at: [place(event.port)])] : []
            return [expect(["saturation", "ecmp_imbalance", "lag_imbalance"], at: places(of: cables))] + threshold
        }
    }

    /// Seconds of undisturbed observation that a fault needs to show, and its repair.
    private func needs(_ event: FabricEvent, interval: Double, nodes: [Int]) -> (page: Double, resolve: Double) {
        let isCached = nodes.contains { fabric.switches[$0].cacheInterval > 0 }
        let usual = 6 * interval + 60
        switch event.kind {
        case .switchSilent, .switchDown:
            // Only a datagram from another switch proves that Weir could have heard this one.
            return (max(10, 2.5 * interval) + (fabric.samplesTraffic ? 3 : fabric.longestInterval), usual)
        case .linkFlap: return (2 * event.delay + interval, 600 + usual)
        case .saturation: return ((isCached ? 3 : 2) * interval, usual)
        case .ecmpImbalance, .lagImbalance: return (3 * interval, usual)
        case .recabling: return (interval + 100, usual)
        case .silentLoss:
            let uncertainty = (nodes.contains { fabric.switches[$0].loss > 0 } ? 2 : 1) * interval + 5
            let window = max(120, 3 * uncertainty / event.share) + 2 * interval + 20
            return (window, 3 * window + usual)
        default: return (2 * interval, usual)
        }
    }

    private func setDeadlines(of expectation: inout Expectation, _ event: FabricEvent) {
        let own = event.kind.isOfSwitch ? [] : cables(of: event)
        let ports = own.flatMap { fabric.cables[$0].ports }
        let nodes = event.kind.isOfSwitch ? [event.target] : own.flatMap(fabric.nodes)
        let switches = nodes.map { fabric.switches[$0] }
        let interval = switches.map(\.pollingInterval).max() ?? 0
        let needs = needs(event, interval: interval, nodes: nodes)
        // The age of the agent's cache and the delay of its datagram are not Weir's time.
        let allowance = (switches.map { $0.cacheInterval + $0.delayMax }.max() ?? 0) + Expectations.processing
        var gaps = outages(affecting: event.kind.isOfSwitch ? Array(fabric.switches.indices) : nodes)
        if event.kind == .recabling {
            gaps += scenario.events.filter { $0.kind == .shutdown && own.contains($0.target) }.map {
                ($0.start, $0.lastEffect)
            }
        }
        for other in scenario.events
        where other.kind.isOfSwitch && !event.kind.isOfSwitch && nodes.contains(other.target) {
            // An agent that returns from silence has a new uptime, as after a reboot.
            // If it returns during an outage, Weir cannot tell for how long it has been booting.
            let heard = outages(affecting: [other.target]).filter { $0.start <= other.end }.map(\.end).reduce(
                other.end, max)
            gaps.append(
                (other.start, heard + (other.kind == .agentRestart ? 0 : Expectations.boot)))
        }
        // A change of the traffic hides loss for a window.
        if event.kind == .silentLoss {
            gaps += linkChanges(near: event, sharing: [nodes[0]]).flatMap {
                $0.kind == .linkFlap ? [($0.start, $0.end)] : [($0.start, $0.start), ($0.lastEffect, $0.lastEffect)]
            }
        }
        // Congestion may be the effect of another link's failure, which a lost poll would hide.
        let isCongestion =
            [.saturation, .discards, .pfc, .ecmpImbalance, .lagImbalance].contains(event.kind) && nodes.count == 2
        let nearby =
            isCongestion
            ? ports + switches.flatMap(\.ports).filter { fabric.ports[$0].speed == Fabric.uplinkSpeed } : ports
        let lost = lostPolls.filter { $0.ports.contains(where: ports.contains) }.map(\.time)
        let lostNearby = lostPolls.filter {
            $0.ports.contains(where: nearby.contains) && !$0.ports.contains(where: ports.contains)
        }
        func due(_ need: Double, from start: Double) -> Double {
            guard start.isFinite else { return .infinity }
            var need = need + allowance
            for time in lost.sorted()
            where time > start - interval && time <= finish(need, from: start, despite: gaps, interval: interval) {
                need += event.kind == .linkFlap ? 2 * event.delay : interval
            }
            let end = finish(need, from: start, despite: gaps, interval: interval)
            guard lostNearby.contains(where: { $0.time > start - interval && $0.time <= end }) else { return end }
            return finish(need + interval, from: start, despite: gaps, interval: interval)
        }
        expectation.pollingInterval = interval
        expectation.due = due(needs.page, from: event.start)
        expectation.pageDeadline = delivery(of: expectation.due, since: event.start)
        expectation.isUndisturbed =
            expectation.pageDeadline == event.start + (needs.page + allowance) && needs.page == 2 * interval
        expectation.resolveDeadline = delivery(of: due(needs.resolve, from: event.lastEffect), since: event.start)
        let escalated = max(expectation.due, due(needs.page, from: event.escalation))
        if escalated <= event.end { expectation.criticalDeadline = delivery(of: escalated, since: event.start) }
        expectation.isAmbiguous = isAmbiguous(event, nodes: nodes, interval: interval, lost: lost)
    }

    /// The other events that take down an uplink of one of these switches.
    private func linkChanges(near event: FabricEvent, sharing nodes: [Int]) -> [FabricEvent] {
        scenario.events.filter { other in
            other.kind.takesLinksDown && other.kind != .hostPortDown
                && cables(of: other).contains { fabric.nodes(of: $0).contains(where: nodes.contains) }
        }
    }

    private func isAmbiguous(_ event: FabricEvent, nodes: [Int], interval: Double, lost: [Double]) -> Bool {
        func overlaps(_ other: FabricEvent) -> Bool {
            let margin = 4 * fabric.longestInterval + 20
            return other.start < event.end + margin && event.start < other.lastEffect + margin
        }
        switch event.kind {
        case .linkFlap:
            // If both ends lose the poll that shows the link down, it seems to be stable.
            let times = lost.filter { (event.start..<event.end).contains($0) }.sorted()
            return zip(times, times.dropFirst()).contains { $1 - $0 < 1.5 * interval }
        case .saturation, .discards, .pfc, .ecmpImbalance, .lagImbalance, .broadcastStorm:
            // Traffic stops while its switch is down.
            if scenario.events.contains(where: { $0.kind == .switchDown && nodes.contains($0.target) && overlaps($0) })
            {
                return true
            }
            guard nodes.count == 2 else { return false }
            // Congestion next to a failed link may be its effect. An imbalance needs the other members and the host
            // ports.
            let rivals = scenario.events.filter { other in
                [.ecmpImbalance, .lagImbalance].contains(event.kind) && other.target != event.target
                    && [.saturation, .ecmpImbalance, .lagImbalance, .hostPortDown, .shutdown].contains(other.kind)
                    && fabric.leaf(of: other.target) == nodes[0]
            }
            return (linkChanges(near: event, sharing: nodes) + rivals).contains(where: overlaps)
        default: return false
        }
    }

    // MARK: Weir

    private func expectation(for event: CollectorEvent) -> Expectation? {
        guard
            [.pauseWithDrops, .kill, .restart, .pathOutage, .ingestDown, .workerKill, .workerPause].contains(event.kind)
        else {
            return nil
        }
        var expectation = Expectation(
            title: scenario.describe(event), start: event.start, end: event.end, names: ["collector_down"],
            places: [.init()])
        // Up to 5 seconds to notice a process, or the silence limit to notice the path; then the 15 seconds that
        // restarts may take.
        let notice = event.kind == .pathOutage ? max(10, 2.5 * fabric.longestInterval) : 5
        if ![.pauseWithDrops, .kill, .restart].contains(event.kind) {
            expectation.due = event.start + notice + 15 + Expectations.processing
        }
        expectation.pageDeadline = delivery(of: expectation.due, since: event.start)
        let gaps = outages(affecting: Array(fabric.switches.indices))
        let interval = fabric.longestInterval
        expectation.resolveDeadline = delivery(
            of: finish(3 * interval + 60, from: event.end, despite: gaps, interval: interval), since: event.start)
        return expectation
    }
}
