// The tags of all optional fields. Sources/Cluster/Membership/README.md describes how to add one.

/// All types share one list, because a value and its last member end at the same position of a message.
/// The number and the type of a released field never change, and its number is never reused.
package enum WireTag: UInt32, CaseIterable, Sendable {
    // Counting rules are stored with these.
    case transitPorts = 167
    case hasAddressTranslation = 168
    // The record of a cluster is stored with these.
    case hasHadReplicas = 169
    case hasSilentCoordinator = 170
    // Counting rules again.
    case egressOnlyPorts = 171
    case hasPartialTunnels = 172
}
