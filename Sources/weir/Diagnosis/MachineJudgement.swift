// Finds problems of the machine on which the doctor runs: no program listens, the kernel drops datagrams, or a tracked
// connection diverts an agent's datagrams.

package struct MachineJudgement: Sendable {
    /// Where sFlow is received, as far as known.
    package enum Receiving: Sendable {
        /// It should be received on this machine.
        case expected
        /// It is being received on this machine, or read from a capture.
        case seen
        case elsewhere
    }

    private let look: MachineLook
    private let sflowPort: Int
    private let nodePort: Int
    private let receiving: Receiving
    /// Addresses of the agent that the user asks about; empty for all agents.
    private let senders: Set<String>

    /// Programs that hold the published port of a container.
    private static let containerProxies: Set = ["conmon", "docker-proxy"]
    /// Receive buffer that Weir asks for; see the setting `sflow.rcvbuf`. Unit: bytes.
    private static let receiveBufferWanted = 16 << 20

    package init(_ look: MachineLook, sflowPort: Int, nodePort: Int, receiving: Receiving, senders: Set<String> = []) {
        self.look = look
        self.sflowPort = sflowPort
        self.nodePort = nodePort
        self.receiving = receiving
        self.senders = senders
    }

    package func findings() -> [Finding] { [listener, drops, buffer, tracking].compactMap { $0 } + blackHoles + translations }

    private func sockets(_ port: Int) -> [MachineLook.Socket] { look.sockets.filter { $0.port == port } }

    /// For the summary, such as "1 socket of weir".
    package var listeners: String {
        let found = sockets(sflowPort)
        guard !found.isEmpty else { return "no listener" }
        let owners = Set(found.compactMap(\.owner)).sorted()
        return counted(Double(found.count), "socket") + (owners.isEmpty ? "" : " owned by \(listed(owners.map(harmless)))")
    }

    private var listener: Finding? {
        let found = sockets(sflowPort)
        guard !found.isEmpty else {
            let what = "No process is listening on UDP port \(sflowPort) on this host."
            let advice = "Start Weir, or check its log for why it could not bind the port"
            switch receiving {
            case .expected: return .fault(what, advice: "\(advice); use `--sflow-port` to check another port.")
            case .seen: return nil
            case .elsewhere: return .hint(what, advice: "Run `weir doctor` on the host that the agents send to.")
            }
        }
        let foreign = Set(found.filter { !$0.isOwnedByWeir }.compactMap(\.owner)).filter { !MachineJudgement.containerProxies.contains($0) }
            .sorted()
        guard receiving == .expected, !foreign.isEmpty else { return nil }
        return .fault(
            "UDP port \(sflowPort) is in use by \(listed(foreign.map(harmless))).",
            advice: "Only one process receives an agent's datagrams: stop the other one, or move Weir to another port (`--sflow-port`).")
    }

    private var drops: Finding? {
        let dropped = sockets(sflowPort).reduce(0) { $0 &+ $1.drops }
        guard dropped > 0 else { return nil }
        return .fault(
            """
            Sockets on UDP port \(sflowPort) on this host have dropped \(counted(Double(dropped), "datagram")) because their receive \
            buffers were full.
            """,
            advice: "Raise net.core.rmem_max (see below) and restart the process. If drops continue, increase `sflow.sockets`.")
    }

    private var buffer: Finding? {
        guard let most = look.receiveBufferMax, most < MachineJudgement.receiveBufferWanted, !sockets(sflowPort).isEmpty else { return nil }
        return .hint(
            """
            net.core.rmem_max is \(most), which is less than the \(MachineJudgement.receiveBufferWanted) bytes that Weir requests for \
            its receive buffer.
            """,
            advice:
                """
                Run `sysctl -w net.core.rmem_max=\(MachineJudgement.receiveBufferWanted)`, persist it in /etc/sysctl.d, and restart Weir.
                """
        )
    }

    // MARK: Connection tracking

    private var tracking: Finding? {
        guard look.tracked == nil, !senders.isEmpty else { return nil }
        return .hint(
            "Cannot read the connection tracking table.",
            advice:
                """
                To see where a NodePort forwards an agent's datagrams, run `conntrack -L -p udp --orig-port-dst \(nodePort)` as root on \
                the node.
                """
        )
    }

    private var relevant: [MachineLook.TrackedFlow] {
        (look.tracked ?? []).filter { flow in
            (flow.port == sflowPort || flow.port == nodePort || flow.realPort == sflowPort)
                && (senders.isEmpty || senders.contains(flow.source))
        }
    }

    /// No program listens on a NodePort. If an agent's datagrams are not translated, they have been tracked since a time
    /// without a pod, and each datagram renews that entry.
    private var blackHoles: [Finding] {
        let lost = relevant.filter { $0.port == nodePort && !$0.isTranslated && !sockets(nodePort).contains(where: \.isOwnedByWeir) }
        guard !lost.isEmpty else { return [] }
        return [
            .fault(
                "Datagrams from \(listed(Set(lost.map(\.source)).sorted())) to NodePort \(nodePort) are blackholed by a stale "
                    + "conntrack entry: it was created while the port had no pod, and every datagram refreshes it.",
                advice: "Run `conntrack -D -p udp --orig-port-dst \(nodePort)` on this node; the next datagram creates a correct "
                    + "entry. With `externalTrafficPolicy: Local` this can also mean that the node has no ingest pod: point the "
                    + "agent at a node that has one, or use `Cluster`. overlays/hostnetwork avoids both problems.")
        ]
    }

    private var translations: [Finding] {
        guard !senders.isEmpty else { return [] }
        let translated = Set(relevant.filter(\.isTranslated).map { "\($0.realDestination):\($0.realPort)" }).sorted()
        guard !translated.isEmpty else { return [] }
        return [
            .hint(
                "This node forwards its datagrams to \(listed(translated)).",
                advice:
                    """
                    Check that this is a running ingest pod (`kubectl -n weir get pods -o wide`). If not, run `conntrack -D -p udp \
                    --orig-port-dst \(nodePort)`.
                    """
            )
        ]
    }
}
