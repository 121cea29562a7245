// What a port leads to.

package enum PortKind: String, CaseIterable, Sendable {
    /// Another switch or router of the network.
    case fabric
    case host
    /// Another network, such as a provider's.
    case external
    /// An interface without a cable: a VLAN, a tunnel, a container's interface.
    case virtual
    /// The aggregate of a LAG. Its members have the kind of what they lead to.
    case lag
    case unused, unknown

    /// Whether packets enter the network there.
    package var isEdge: Bool { self == .host || self == .external }
}
