// The roles by which the live tables count each packet once. They summarize the counting rules of the network model
// (`CountingScans/RoleSurvey`), and a query carries them to the hosts.

package import AgentRecords
package import Bytes
package import Wire

/// What the samples of one port and direction contribute to a total.
package enum PortRole: String, CaseIterable, Sendable, WireCodable {
    /// Its packets are counted here.
    case edge
    /// Its packets are counted at another port.
    case transit
    /// It has both kinds of packets, or too few samples to decide.
    case unknown
}

package struct PortRoles: Hashable, Sendable {
    package struct Directions: Hashable, Sendable {
        package var ingress: PortRole, egress: PortRole

        package init(_ role: PortRole) {
            ingress = role
            egress = role
        }
    }

    package var byAgent: [IPAddress: [SourceName: Directions]] = [:]
    /// The role of all other ports.
    package let unlisted: PortRole

    package init(unlisted: PortRole = .unknown) { self.unlisted = unlisted }
}

extension PortRoles.Directions {
    /// The part of a flow's rate at the port that is not transit traffic, and the share of that part whose role is
    /// `edge`; nil if there is no such part.
    package func counted(_ value: Double, ingressShare: Double) -> (value: Double, share: Double)? {
        func share(_ role: PortRole) -> Double {
            (ingress == role ? ingressShare : 0) + (egress == role ? 1 - ingressShare : 0)
        }
        let counted = share(.edge) + share(.unknown)
        return counted > 0 ? (value * counted, share(.edge) / counted) : nil
    }
}

extension PortRoles: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(byAgent)
        writer.write(unlisted)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        byAgent = try reader.value()
        unlisted = try reader.value()
    }
}

extension PortRoles.Directions: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(ingress)
        writer.write(egress)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        ingress = try reader.value()
        egress = try reader.value()
    }
}
