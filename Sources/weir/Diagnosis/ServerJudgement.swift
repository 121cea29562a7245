// Finds problems of the server: datagrams that it could not receive or refused, and missing members of a cluster.

package struct ServerJudgement: Sendable {
    private let before: ServerLook
    private let now: ServerLook

    package init(before: ServerLook, now: ServerLook) {
        self.before = before
        self.now = now
    }

    package func findings() -> [Finding] {
        [nothingArrives, kernelDrops, truncated, receiveErrors].compactMap { $0 } + refusals + cluster
            + ServerJudgement.jobFindings(before: before, now: now)
    }

    private func growth(_ name: String) -> Double { now.figure(name) - before.figure(name) }

    /// A count with its trend: "12 datagrams, and it goes on" or "12 datagrams, none in the last seconds".
    private func told(_ name: String) -> String {
        counted(now.figure(name), "datagram") + (growth(name) > 0 ? ", ongoing" : ", none in the last few seconds")
    }

    /// Only the responses of this version are read, so the lack of a finding proves less for another one.
    package static func versionFindings(server: String, doctor: String) -> [Finding] {
        guard server != doctor else { return [] }
        let version: String = server.isEmpty ? "an unknown version" : "version \(server)"
        return [
            .hint(
                "The server has \(version), but this command has \(doctor), so findings such as security warnings may be missing.",
                advice: "Run `weir doctor` with the server's own executable.")
        ]
    }

    // MARK: Receiving

    private var nothingArrives: Finding? {
        guard now.figure("sFlowDatagramsReceived") == 0 else { return nil }
        let frames = now.figure("ingest.frames_read")
        guard frames == 0 else {
            return .fault(
                "The capture being replayed contains no sFlow: it has \(counted(frames, "packet")) and no UDP datagram.",
                advice: "Capture the agents' traffic with `tcpdump -ni any -w sflow.pcap udp port 6343`.")
        }
        return .fault(
            "No datagram has been received since the server started \(spoken(seconds: now.figure("uptime") / 1000)) ago.",
            advice: "Configure an agent to send to UDP port \(now.sflowPort) on the receiving host. If "
                + "`tcpdump -ni any udp port \(now.sflowPort)` shows datagrams, a firewall is dropping them "
                + "(`nft list ruleset`). To send test traffic, run `weir simulate --target HOST:\(now.sflowPort)`."
        )
    }

    private var kernelDrops: Finding? {
        guard now.figure("sFlowDatagramsDiscarded") > 0 else { return nil }
        return .fault(
            "The kernel dropped \(told("sFlowDatagramsDiscarded")): the receive buffer was full.",
            advice: "Raise net.core.rmem_max to 16777216 on the receiving host and restart the process. If drops continue, increase "
                + "`sflow.sockets` or, in a cluster, add ingest nodes.")
    }

    private var truncated: Finding? {
        guard now.figure("ingest.truncated") > 0 else { return nil }
        return .fault(
            "Truncated \(told("ingest.truncated")): larger than any valid sFlow datagram.",
            advice: "Something other than an sFlow agent is sending to this port.")
    }

    private var receiveErrors: Finding? {
        guard now.figure("ingest.receive_errors") > 0 else { return nil }
        return .fault(
            "Receiving from the socket failed \(counted(now.figure("ingest.receive_errors"), "time")).",
            advice: "See the server log for the cause.")
    }

    private var refusals: [Finding] {
        now.reasons("shards.refused.").map { reason, _ in
            .fault("Rejected \(told("shards.refused.\(reason)")): \(harmless(reason)).", advice: advice(onRefusal: reason))
        }
    }

    private func advice(onRefusal reason: String) -> String {
        switch reason {
        case "foreign_version":
            "Traffic other than sFlow is arriving on this port, often from a misconfigured NetFlow or IPFIX exporter. `tcpdump "
                + "-ni any udp port \(now.sflowPort)` shows its source."
        case "unsupported_version": "An agent is sending sFlow version 2 or 4: configure version 5 on the device, or update its software."
        case "too_many_agents":
            "There are more agents than agents.max or memory.max allows. Spoofed agent addresses can cause this: check /agents/json."
        default:
            """
            The datagrams are truncated or malformed. Possible causes: an old device, a tunnel that fragments them, or other traffic on \
            this port.
            """
        }
    }

    // MARK: Cluster

    private var cluster: [Finding] {
        guard now.role == "coordinator" else { return [] }
        var findings: [Finding] = []
        if now.leader.isEmpty {
            findings.append(
                .fault(
                    "No coordinator is the leader.",
                    advice:
                        """
                        This is normal for a few seconds during a failover. If it persists, the cluster store (etcd or the Kubernetes \
                        API server) is unreachable.
                        """))
        }
        if now.missingShards > 0 {
            findings.append(
                .fault(
                    """
                    \(counted(now.missingShards, "shard")) of \(Int(exactly: now.shards) ?? 0) are missing: results exclude their agents.
                    """,
                    advice: "Too few workers are running: restart those that are down."))
        }
        if now.warmingShards > 0 {
            findings.append(
                .hint(
                    "\(counted(now.warmingShards, "shard")) restarted empty: results lack their agents until those report again.",
                    advice: "This ends within a minute. With two workers and replicas, a worker failure loses no data."))
        }
        if now.isFrozen {
            findings.append(
                .fault(
                    "The shard map is frozen because too many workers failed at once.",
                    advice: "Restore the workers or their network. The cluster recovers when they return or when freeze.max expires."))
        }
        for member in now.members where member.state != "up" && member.state != "draining" && !now.dataPath.explains(member.name) {
            findings.append(
                .fault(
                    "\(member.role) \(member.name) is \(member.state).",
                    advice: "Check that the process is running, its log, and its connectivity to the coordinator."))
        }
        if !now.members.isEmpty, !now.members.contains(where: { $0.role == "ingest" }), !now.dataPath.hasFaultyLinks {
            findings.append(
                .fault("No ingest node has joined, so no sFlow can be received.", advice: "Start `weir ingest --coordinator …`."))
        }
        return now.dataPath.findings() + findings + now.coordinators.findings() + colocation + drops
    }

    private var colocation: [Finding] {
        guard now.colocatedShards > 0 else { return [] }
        let advice = "Run workers on two or more machines. Where machines share a kernel, give each node its --node-machine."
        guard now.areColocatedShardsExposed else {
            return [.hint("The cluster runs on a single machine, so its replicas protect only against process failures.", advice: advice)]
        }
        let shards = counted(now.colocatedShards, "shard")
        return [.fault("Redundancy is lost for \(shards) with both replicas on one machine.", advice: advice)]
    }

    private var drops: [Finding] {
        let earlier = Dictionary(before.members.map { ($0.name, $0.dropped) }, uniquingKeysWith: { first, _ in first })
        return now.members.filter { $0.dropped > 0 && !now.dataPath.explains($0.name) }.map { member in
            let isGoingOn = member.dropped > earlier[member.name] ?? 0
            let what = "\(member.role) \(member.name) dropped \(counted(member.dropped, "datagram"))"
            guard isGoingOn else {
                return .hint(
                    "\(what), none in the last few seconds.",
                    advice: "This is expected when a worker fails or joins: datagrams queued for it are dropped.")
            }
            return .fault(
                "\(what), and drops are ongoing.",
                advice: member.queued > 0
                    ? "The workers cannot keep up: add workers or give them more CPUs."
                    : "Its receive buffer is too small: raise net.core.rmem_max on its host.")
        }
    }
}

/// Findings about the server itself.
extension Finding {
    package static func unreachable(_ server: String, why: String) -> Finding {
        .fault(
            "Cannot reach the server at \(server): \(why).",
            advice:
                "Check that it is running (`systemctl status weir`, or `kubectl -n weir get pods`) and that the address is "
                + "correct; use `--server` to change it. On Kubernetes, run `kubectl -n weir port-forward service/weir 8008:8008` "
                + "first.")
    }

    package static func notReady(_ server: String, _ path: String) -> Finding {
        .fault(
            "\(server) is not ready (503 for \(path)): there is no leader, or no worker has joined.",
            advice:
                """
                This is normal for a few seconds after a start or a failover. If it persists, check /readyz on the cluster ports and the \
                coordinators' logs.
                """
        )
    }

    package static func notOurs(_ server: String) -> Finding {
        .fault(
            "\(server) responds, but is not a Weir server.",
            advice: "Another service is using that port, or `--server` is missing a path prefix.")
    }
}
