// Finds problems of agents by comparing their statistics at two moments some seconds apart.

package struct AgentJudgement: Sendable {
    private let before: [String: ServerLook.Agent]
    private let unlistedBefore: ServerLook.UnlistedAgents
    private let now: ServerLook

    /// Fewer restarts are maintenance.
    package static let restartsMin = 3.0
    /// Share of lost datagrams below which losses are ignored unless they are still increasing.
    private static let lossShareMax = 0.001
    /// The decoding errors after which all samples and records are read.
    private static let losslessFaults: Set = [
        "trailing_bytes", "padded_null_address", "sample_length_unaligned", "record_length_unaligned",
    ]

    package init(before: ServerLook, now: ServerLook) {
        self.before = Dictionary(before.agents.map { ($0.address, $0) }, uniquingKeysWith: { first, _ in first })
        unlistedBefore = before.unlisted
        self.now = now
    }

    // MARK: One agent

    /// - Parameter name: address, host name or assigned name, as the user wrote it.
    package func findings(of name: String) -> [Finding] {
        let known = now.agents.filter { $0.isNamed(name) }
        guard known.isEmpty else { return known.flatMap { findings([$0]) + detail($0) } }
        let senders = now.agents.filter { $0.sources.contains(name) }
        guard senders.isEmpty else {
            return [
                .fault(
                    "\(name) is not an agent address, but it is the source of datagrams from agent \(listed(senders.map(\.name))).",
                    advice: "Agents are identified by the address inside their datagrams. Query that address, or set the agent "
                        + "address on the device (`agent-ip`, `agent` or `source`).")
            ]
        }
        return [
            .fault(
                "No datagram has been received from \(name), or the agent expired after ten minutes of inactivity.",
                advice: "On the device, check that sFlow is enabled, that the collector is this host's address and UDP port, and that "
                    + "there is a route to it (management VRF). On this host, run `tcpdump -ni any udp port \(now.sflowPort)`: if datagrams "
                    + "arrive, a local firewall is dropping them. The agent may also be using another of its addresses: see "
                    + "/agents/json.")
        ]
    }

    /// One line for each agent of that name, whether it has problems or not.
    package func summary(of name: String) -> [String] {
        now.agents.filter { $0.isNamed(name) }.map { agent in
            "\(agent.name): last datagram \(spoken(seconds: agent.silence)) ago; \(counted(agent.received, "datagram")) received, "
                + "\(counted(agent.lost, "datagram")) lost; \(counted(agent.flowSamples, "flow sample")) and "
                + "\(counted(agent.counterSamples, "counter sample"))"
        }
    }

    /// Findings that are only interesting when the user asks for this agent.
    private func detail(_ agent: ServerLook.Agent) -> [Finding] {
        var findings: [Finding] = []
        if agent.counterSamples == 0 {
            findings.append(
                .hint(
                    "\(agent.name) sends no counters.",
                    advice: "For interface metrics, set a polling interval on the device (20 s)."))
        }
        if agent.flowSamples == 0, !now.forwardsWithoutSampling(agent) {
            findings.append(
                .hint(
                    "\(agent.name) sends no flow samples.", advice: "For flows, set a sampling rate on the device's ports."))
        }
        if agent.outOfOrder > 0 {
            findings.append(
                .hint(
                    "\(counted(agent.outOfOrder, "datagram")) from \(agent.name) arrived out of order.",
                    advice: "They take multiple network paths. They are still counted, so no data is lost."))
        }
        return findings
    }

    // MARK: All agents

    /// One finding per kind of problem, with the agents concerned.
    package func findings() -> [Finding] { findings(now.agents) }

    /// The addresses of the agents for which one of these findings explains missing samples.
    var agentsWithLoss: Set<String> {
        let explained = now.agents.filter { agent in
            now.isSilent(agent) || losing([agent])?.weight == .fault || dropping([agent]) != nil || restarting([agent]) != nil
        }
        return Set(explained.map(\.address))
    }

    private func findings(_ agents: [ServerLook.Agent]) -> [Finding] {
        let delivery = [sharing(agents), silent(agents), losing(agents), twice(agents), restarting(agents), dropping(agents)]
        return (delivery + [damaged(agents), padded(agents)]).compactMap { $0 }
    }

    /// Listed first, because it explains other findings about the same agents.
    private func sharing(_ agents: [ServerLook.Agent]) -> Finding? {
        let shared = agents.filter { !$0.sharedBy.isEmpty }
        guard !shared.isEmpty else { return nil }
        let who = shared.map { "\($0.name) (source addresses \(listed($0.sharedBy)))" }
        return .fault(
            "Multiple devices share an agent address: \(listed(who)).",
            advice:
                "Configure a unique address on each device (`agent-ip`, `agent` or `source`). Until then their flows are "
                + "combined, and ports with the same ifIndex show the counters of only one device.")
    }

    private func silent(_ agents: [ServerLook.Agent]) -> Finding? {
        let silent = agents.filter(now.isSilent).sorted { $0.silence > $1.silence }
        guard let first = silent.first else { return nil }
        guard !now.dataPath.lacksDatagrams else {
            return .hint(
                "No recent datagrams of \(listed(silent.map(\.name))) have reached the workers.",
                advice: "Fix the ingest node or link first: these agents may be sending to it.")
        }
        let others = now.agents.count + now.unlisted.count - silent.count
        let advice =
            others == 0
            ? "No agent is reporting: check what they share, such as this host's firewall, address and network, or the pods "
                + "behind a NodePort."
            : "Other agents are reporting (\(others)): check these devices and their network path. Is the device up, is sFlow "
                + "still enabled, and does `tcpdump -ni any udp port \(now.sflowPort)` show its datagrams on this host?"
        let who = silent.count == 1 ? "\(first.name) is" : "\(counted(Double(silent.count), "agent")) are"
        let names = silent.count == 1 ? "" : ": \(listed(silent.map(\.name)))"
        return .fault("\(who) not reporting: last datagram \(spoken(seconds: first.silence)) ago\(names).", advice: advice)
    }

    private func losing(_ agents: [ServerLook.Agent]) -> Finding? {
        let losing = agents.filter { $0.lost > 0 }.sorted { $0.lost > $1.lost }
        guard !losing.isEmpty else { return nil }
        let lost = losing.reduce(now.unlisted.lost) { $0 + $1.lost }
        let sent = losing.reduce(lost + now.unlisted.received) { $0 + $1.received }
        // An agent may be listed at only one of the two moments.
        let growth =
            now.unlisted.withLoss + unlistedBefore.withLoss > 0
            ? lost - before.values.reduce(unlistedBefore.lost) { $0 + $1.lost }
            : losing.reduce(0) { $0 + $1.lost - min($1.lost, before[$1.address]?.lost ?? 0) }
        let inKernel = now.figure("sFlowDatagramsDiscarded")
        let cause =
            inKernel > 0
            ? "This server's kernel has dropped \(counted(inKernel, "datagram")): fix that first, as it may explain all of the loss."
            : "The server has dropped none, so they are lost in transit. Check for drops on the switches along the path, "
                + "control-plane policers and the agent's export rate limit. Sampling less often (a larger sampling rate) helps "
                + "with all of these."
        let who = listed(losing.map(\.name), unnamed: now.unlisted.withLoss)
        let what =
            "\(counted(lost, "datagram")) from \(who) never arrived, \(percent(lost / sent)) of those sent"
            + (growth > 0 ? "; the loss is ongoing." : "; none in the last few seconds.")
        return growth > 0 || lost / sent > AgentJudgement.lossShareMax ? .fault(what, advice: cause) : .hint(what, advice: cause)
    }

    private func twice(_ agents: [ServerLook.Agent]) -> Finding? {
        let doubled = agents.filter { $0.duplicates > 0 }
        guard !doubled.isEmpty else { return nil }
        let who = doubled.map { agent in
            let own = agent.sources.contains(agent.address) ? agent.address : agent.sources.first
            let others = agent.sources.filter { $0 != own }
            return agent.name + (others.isEmpty ? "" : " (also from \(listed(others)))")
        }
        return .hint(
            "The samples of \(listed(who)) arrive twice. Duplicates are counted only once.",
            advice:
                """
                Check for two collectors on the device that both point to this server, a switch that duplicates the packets, \
                another collector that forwards them here, or a forwarding definition or tenant that leads back here. This wastes bandwidth.
                """
        )
    }

    private func restarting(_ agents: [ServerLook.Agent]) -> Finding? {
        let restarting = agents.filter { $0.restarts >= AgentJudgement.restartsMin && $0.sharedBy.isEmpty }
        guard !restarting.isEmpty else { return nil }
        let shared = restarting.filter { $0.sources.count > 1 }
        return .fault(
            "\(listed(restarting.map(\.name))) reset its sequence numbers \(counted(restarting.map(\.restarts).reduce(0, +), "time")).",
            advice: shared.isEmpty
                ? "Either the agent keeps restarting (check the device's log), or two agents use the same address: give each a "
                    + "unique address or sub-agent ID."
                : "Datagrams from \(listed(shared.map(\.name))) have several source addresses "
                    + "(\(listed(shared.flatMap(\.sources)))): two devices may share an agent address. Configure a unique address "
                    + "on each.")
    }

    private func dropping(_ agents: [ServerLook.Agent]) -> Finding? {
        let dropping = agents.filter { $0.agentDrops > 0 && $0.agentDrops > AgentJudgement.lossShareMax * $0.flowSamples }
        guard !dropping.isEmpty else { return nil }
        return .fault(
            """
            \(listed(dropping.map(\.name))) failed to sample \(counted(dropping.map(\.agentDrops).reduce(0, +), "packet")) for lack of \
            resources.
            """,
            advice: "The device cannot keep up with its sampling rate: sample less often (1 in 10000 instead of 1 in 1000).")
    }

    private func damaged(_ agents: [ServerLook.Agent]) -> Finding? {
        let damaged = agents.filter { !AgentJudgement.losslessFaults.isSuperset(of: $0.faults.keys) }
        guard !damaged.isEmpty else { return nil }
        let reasons = Set(damaged.flatMap(\.faults.keys)).sorted()
        return .fault(
            """
            Datagrams from \(listed(damaged.map(\.name))) contain malformed records (\(listed(reasons))). Their other records are \
            processed.
            """,
            advice: "The device is sending invalid sFlow: update its software and report the problem to the vendor.")
    }

    private func padded(_ agents: [ServerLook.Agent]) -> Finding? {
        let padded = agents.filter { !$0.faults.isEmpty && AgentJudgement.losslessFaults.isSuperset(of: $0.faults.keys) }
        guard !padded.isEmpty else { return nil }
        let reasons = Set(padded.flatMap(\.faults.keys)).sorted()
        return .hint(
            "Datagrams from \(listed(padded.map(\.name))) have invalid padding (\(listed(reasons))). No data is lost.",
            advice: "Weir needs no change. Other collectors may reject these datagrams, so report it to the vendor.")
    }

    private func percent(_ share: Double) -> String {
        let tenths = Int(exactly: (share * 1000).rounded()) ?? 0
        return tenths == 0 ? "under 0.1 %" : "\(tenths / 10).\(tenths % 10) %"
    }
}
