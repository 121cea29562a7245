// What the leader knows about a device at one moment.

internal import Bytes
package import Definitions

package struct ObservedDevice: Equatable, Sendable {
    /// When SNMP has last read a device. The times are nanoseconds since the Unix epoch.
    package enum Polling: Hashable, Sendable {
        /// Since its last restart, or SNMP is disabled.
        case current
        case precedesRestart(Int64)
        /// Before its worker first heard it, which may only mean that the worker has restarted.
        case precedesFirstArrival(Int64)
        case unknown
    }

    /// It has the labels of the network model, and no others.
    let device: LabeledDevice
    /// The same device with only its imported labels; nil while an import is expected.
    package var imported: LabeledDevice?
    package var hasImport = false
    package var hasSNMP = false
    package var polling = Polling.current
    /// The time between the last poll of a port and its removal from `lags`. Unit: nanoseconds.
    package var removalDelay: Int64 = 0
    /// Whether it is sending, and all of its ports have been read.
    package var isComplete = false
    /// The same, except that some ports may not have been polled since an interruption.
    package var hasCurrentPorts: Bool = false
    /// The ports that the agent reports, with their `Attribute.lag`.
    package var lags: [UInt32: UInt32?] = [:]
    /// The links of those ports in the configured topology. The ifIndex 0 has the node.
    package var links: [UInt32: String] = [:]
    /// The discovered links that have ended, with their ends.
    package var formerLinks: [String: Int64] = [:]
    /// See `Attribute.identity`; nil unless it is in the inventory.
    package var identity: String?

    package init(_ device: LabeledDevice) { self.device = device }

    /// A hash of all properties, which shows whether the device has changed.
    package var digest: Int {
        var hasher = Hasher()
        hasher.combine([device.digest, imported?.digest])
        hasher.combine([hasImport, hasSNMP, isComplete, hasCurrentPorts])
        let lags = lags.digest { ifIndex, lag, hasher in
            hasher.combine(UInt64(ifIndex))
            hasher.combine(lag.map { UInt64($0) } ?? .max)
        }
        hasher.combine(lags)
        hasher.combine(links)
        hasher.combine(formerLinks)
        hasher.combine(identity)
        hasher.combine(polling)
        return hasher.finalize()
    }
}
