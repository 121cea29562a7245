// Events and messages as lines of a trace.

private func period(_ start: Double, _ end: Double) -> String {
    "\(Int(start))..\(end.isFinite ? String(Int(end)) : "")"
}

extension Scenario {
    func describe(_ event: FabricEvent) -> String {
        let time = period(event.start, event.end) + (event.lastEffect > event.end ? "+\(Int(event.delay))" : "")
        guard !event.kind.isOfSwitch else { return "\(event.kind) \(time) \(fabric.switches[event.target].name)" }
        let ends = fabric.cables[event.target].ports.sorted { a, _ in a == event.port }.map(fabric.name(ofPort:))
        let removal = event.removal.isFinite ? ", removed at \(Int(event.removal))" : ""
        return "\(event.kind) \(time) \(ends.joined(separator: " - "))" + removal
    }

    func describe(_ event: CollectorEvent) -> String {
        let affected = fabric.switches.indices.filter(event.includes).map { fabric.switches[$0].name }
        return "\(event.kind) \(period(event.start, event.end))" + (event.step == 0 ? "" : " clock \(Int(event.step))")
            + (affected.count == fabric.switches.count ? "" : " (\(affected.joined(separator: " ")))")
    }

    var lines: [String] {
        let switches = fabric.switches.enumerated().map { node, agent in
            "\(agent.name): polling \(Int(agent.pollingInterval)) s, \(agent.portsPerDatagram) ports per datagram, "
                + "cache \(Int(agent.cacheInterval * 1_000)) ms, loss \(agent.loss), delay "
                + "\(agent.delayMax)\(fabric.isBusy(node) ? ", busy" : "")"
        }
        let traits = [
            isCluster ? "cluster" : "server", fabric.samplesTraffic ? "sampled traffic" : "LLDP",
            fabric.isTopologyConfigured ? "configured topology" : "discovery",
            fabric.ports.contains(where: \.isLAGMember) ? "LAG" : "no LAG",
        ]
        return [(traits + fabric.quirks.map(\.rawValue)).joined(separator: ", ")] + switches + events.map(describe)
            + collectorEvents.map(describe)
            + receiverEvents.map { "receiver \($0.kind) \(period($0.start, $0.end)) \(Int($0.seconds))" }
    }
}

extension Message: CustomStringConvertible {
    var description: String {
        "\(Int(time)) \(isFiring ? "firing" : "resolved") \(name) \(severity) \(id.suffix(4)): \(summary)"
    }
}
