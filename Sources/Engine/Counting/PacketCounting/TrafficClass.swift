// The properties of a single sample by which counting rules select it.

internal import Packets
package import SFlow

/// The port at which a device has received the packets of a sample, and how it sampled them. If an egress sample names
/// no input, its output port stands in.
package struct IngressPort: Hashable, Sendable, BitwiseCopyable {
    package enum Sampling: UInt8, CaseIterable, BitwiseCopyable {
        case ingress
        /// On egress, with the input port, which `port` is.
        case forwarded
        /// On egress, without an input port. `port` is the output.
        case egress
    }

    /// An ifIndex. Other data sources have their class in the upper half.
    package let port: UInt64
    package let sampling: Sampling

    package init(port: UInt64, sampling: Sampling) {
        self.port = port
        self.sampling = sampling
    }

    package var ifIndex: UInt32? { UInt32(exactly: port) }

    /// The ifIndex at which the packets have arrived.
    package var input: UInt32? { sampling == .egress ? nil : ifIndex }

    /// Whether the packet leaves where it has arrived.
    package func isHairpin(output: UInt32) -> Bool { sampling == .ingress && output != 0 && output == ifIndex }
}

extension IngressPort {
    /// - Parameter input: 0 if unknown.
    package init(source: DataSource, isIngress: Bool, input: UInt32) {
        if !isIngress, input != 0 {
            self.init(port: UInt64(input), sampling: .forwarded)
        } else {
            let port = UInt64(source.classNumber) << 32 | UInt64(source.index)
            self.init(port: port, sampling: isIngress ? .ingress : .egress)
        }
    }
}

package struct TrafficClass: Hashable, Sendable, BitwiseCopyable {
    package enum Origin: UInt8, CaseIterable, BitwiseCopyable {
        /// The packet has passed no router and is in no tunnel.
        case attached
        /// The packet comes from a network whose hosts are attached to ports that sample.
        case local
        case remote
    }

    package enum Tunnel: UInt8, CaseIterable, BitwiseCopyable { case none, beforeRouter, afterRouter }

    package let sampling: IngressPort.Sampling
    package let origin: Origin
    package let tunnel: Tunnel

    /// In the order of their numbers.
    package static let all = IngressPort.Sampling.allCases.flatMap { sampling in
        Origin.allCases.flatMap { origin in
            Tunnel.allCases.map { TrafficClass(sampling: sampling, origin: origin, tunnel: $0) }
        }
    }

    /// The longest path within a site.
    package static let localRoutersMax = 10

    package var number: Int { Int(9 * sampling.rawValue + 3 * origin.rawValue + tunnel.rawValue) }

    /// For a port of which nothing is known.
    var presumedVerdict: CountingVerdict {
        switch origin {
        case .attached: sampling == .ingress ? .first : .probablyFirst
        case .local: .repeated
        case .remote: .probablyFirst
        }
    }
}

extension TrafficClass {
    /// Scans assume that this reads no more than ``PacketClass`` lists.
    package init(
        of packet: PacketIdentity, _ sampling: IngressPort.Sampling, localNetworks: Set<UInt32>,
        foreignSubnets: Set<UInt32>
    ) {
        let position = packet.position
        self.sampling = sampling
        tunnel = position.tunnelTTL.map { InitialTTL.contains($0) ? .beforeRouter : .afterRouter } ?? .none
        if position.isInitial {
            origin = .attached
        } else if position.routersPassed <= Self.localRoutersMax, localNetworks.contains(packet.sourceNetwork) {
            origin = foreignSubnets.contains(packet.sourceSubnet) ? .remote : .local
        } else {
            origin = .remote
        }
    }
}
