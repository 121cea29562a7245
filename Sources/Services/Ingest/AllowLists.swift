// Which datagrams are accepted. sFlow has no authentication, so all that can be checked is the UDP source address and
// the agent address inside the datagram. The second list matters where NAT, such as a Kubernetes NodePort, rewrites the
// source.

package import Bytes
package import Membership
internal import SFlow
internal import Synchronization

package final class AllowLists: Sendable {
    private struct Device: Hashable {
        let source: IPAddress, agent: IPAddress?
    }

    private struct Rejections {
        var bySource: UInt64 = 0, byAgent: UInt64 = 0, asLoop: UInt64 = 0
        var devices: [(device: Device, reason: Admission.Reason, datagrams: UInt64)] = []
    }

    private let sources: PrefixSet?, agents: PrefixSet?
    private let isListening: Bool
    private let rejections = Mutex(Rejections())

    /// An empty list allows everything; with both, a datagram must match both.
    /// - Parameter isListening: whether datagrams come from the network, not from a capture or the simulator.
    package init(sources: [AddressPrefix] = [], agents: [AddressPrefix] = [], isListening: Bool = true) {
        (self.sources, self.agents) = (
            sources.isEmpty ? nil : PrefixSet(sources), agents.isEmpty ? nil : PrefixSet(agents)
        )
        self.isListening = isListening
    }

    /// Counts the datagram if it is rejected.
    func admit(_ bytes: RawSpan, from source: IPAddress) -> Bool {
        if sources == nil, agents == nil { return true }
        let agent = try? readAgent(bytes, udpSource: source)
        let isSourceAllowed = sources?.contains(source) ?? true
        if isSourceAllowed, agents.map({ agent.map($0.contains) ?? false }) ?? true { return true }
        reject(Device(source: source, agent: agent), isSourceAllowed ? .agent : .source)
        return false
    }

    func rejectAsLoop(from source: IPAddress) { reject(Device(source: source, agent: nil), .loop) }

    private func reject(_ device: Device, _ reason: Admission.Reason) {
        rejections.withLock { all in
            switch reason {
            case .source: all.bySource += 1
            case .agent: all.byAgent += 1
            case .loop: all.asLoop += 1
            }
            if let index = all.devices.firstIndex(where: { $0.device == device }) {
                all.devices[index].datagrams += 1
                return
            }
            // Forged addresses appear once and replace one another; a real device that keeps sending stays.
            if all.devices.count >= Admission.rejectionsMax,
                let rarest = all.devices.indices.min(by: { all.devices[$0].datagrams < all.devices[$1].datagrams })
            {
                all.devices.remove(at: rarest)
            }
            all.devices.append((device, reason, 1))
        }
    }

    package var admission: Admission {
        let all = rejections.withLock { $0 }
        var admission = Admission(isOpen: isListening && sources == nil && agents == nil)
        (admission.rejectedBySource, admission.rejectedByAgent) = (all.bySource, all.byAgent)
        (admission.rejectedAsLoop, admission.isReplay) = (all.asLoop, !isListening)
        admission.rejections = all.devices.map {
            Admission.Rejection(
                source: $0.device.source.description, agent: $0.device.agent?.description ?? "", reason: $0.reason,
                datagrams: $0.datagrams)
        }
        return admission
    }
}
