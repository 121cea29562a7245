// The settings of the simulated fabric, with limits for its cost and its address plan.

/// Size, speeds, sampling and traffic of a simulated leaf–spine fabric. The same configuration gives the same
/// datagrams.
package struct FabricConfiguration: Hashable, Sendable {
    package var leaves = 4
    package var spines = 2
    package var hostsPerLeaf = 4
    /// One packet in this many is sampled.
    package var samplingRate = 1000
    package var pollingIntervalSeconds = 20
    package var hostSpeedBitsPerSecond = 1_000_000_000
    package var linkSpeedBitsPerSecond = 10_000_000_000
    /// Number of large flows, including those that are pausing.
    package var elephants = 6
    /// Mean rate of a large flow; individual ones differ by up to a half.
    package var elephantBitsPerSecond = 200_000_000
    /// Small flows that begin each second.
    package var micePerSecond = 8
    /// Whether an access list denies one flow, and traffic to one host exceeds its port's speed now and then. (Otherwise
    /// packets are still dropped where a port happens to be overloaded.)
    package var dropsPackets = true
    package var seed: UInt64 = 1
    /// On the last host.
    package var attack: SimulatedAttack?
    package var faults: [SimulatedFault] = []
    /// Cables between each leaf and each spine; more than one form a LAG.
    package var lagMembers = 1
    /// Whether ports between switches report their optical modules.
    package var hasOptics = false
    /// Whether hosts exchange RoCEv2 traffic, and switches report PFC counters.
    package var hasRoCE = false
    /// Whether leaves route into VXLAN tunnels.
    package var hasOverlay = false

    // A fault enables the feature that it needs.
    var linkMembers: Int { max(lagMembers, has(.lagImbalance) ? 2 : 1) }
    var reportsOptics: Bool { hasOptics || has(.darkLane) }
    var reportsPFC: Bool { hasRoCE || has(.pfc) }

    private func has(_ kind: SimulatedFault.Kind) -> Bool { faults.contains { $0.kind == kind } }

    package init() {}

    package static let leavesAllowed = 1...1024
    package static let spinesAllowed = 1...64
    package static let lagMembersAllowed = 1...8
    package static let hostsPerLeafAllowed = 1...128
    /// Each host is an agent with state of its own, some 500 bytes.
    package static let hostsAllowed = 2...16_384
    package static let samplingRateAllowed = 1...16_777_215
    package static let pollingIntervalSecondsAllowed = 1...3600
    package static let speedBitsPerSecondAllowed = 1_000_000...1_600_000_000_000
    package static let elephantsAllowed = 0...10_000
    package static let elephantBitsPerSecondAllowed = 100_000...1_600_000_000_000
    package static let micePerSecondAllowed = 0...100_000

    /// Throws for the first setting that is out of bounds.
    package func validate() throws(FabricConfigurationError) {
        let checks: [(FabricConfigurationError.Setting, Int, ClosedRange<Int>)] = [
            (.leaves, leaves, FabricConfiguration.leavesAllowed.clamped(to: (faults.isEmpty ? 1 : 2)...Int.max)),
            (.spines, spines, FabricConfiguration.spinesAllowed.clamped(to: (has(.ecmpImbalance) ? 2 : 1)...Int.max)),
            (.lagMembers, lagMembers, FabricConfiguration.lagMembersAllowed),
            (.hostsPerLeaf, hostsPerLeaf, FabricConfiguration.hostsPerLeafAllowed),
            (.samplingRate, samplingRate, FabricConfiguration.samplingRateAllowed),
            (.pollingIntervalSeconds, pollingIntervalSeconds, FabricConfiguration.pollingIntervalSecondsAllowed),
            (.hostSpeedBitsPerSecond, hostSpeedBitsPerSecond, FabricConfiguration.speedBitsPerSecondAllowed),
            (.linkSpeedBitsPerSecond, linkSpeedBitsPerSecond, FabricConfiguration.speedBitsPerSecondAllowed),
            (.elephants, elephants, FabricConfiguration.elephantsAllowed),
            (.elephantBitsPerSecond, elephantBitsPerSecond, FabricConfiguration.elephantBitsPerSecondAllowed),
            (.micePerSecond, micePerSecond, FabricConfiguration.micePerSecondAllowed),
        ]
        for (setting, value, allowed) in checks where !allowed.contains(value) {
            throw FabricConfigurationError(setting: setting, value: value, allowed: allowed)
        }
        // Both factors are in bounds here: no overflow.
        guard FabricConfiguration.hostsAllowed.contains(leaves * hostsPerLeaf) else {
            throw FabricConfigurationError(
                setting: .hosts, value: leaves * hostsPerLeaf, allowed: FabricConfiguration.hostsAllowed)
        }
    }
}

/// A setting of the simulated fabric that is out of bounds.
package struct FabricConfigurationError: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Setting: String, CaseIterable, Sendable {
        case leaves, spines, hostsPerLeaf, samplingRate, pollingIntervalSeconds, hostSpeedBitsPerSecond
        case linkSpeedBitsPerSecond, elephants, elephantBitsPerSecond, micePerSecond, lagMembers, rails, jobs, pods
        /// Leaves times hosts per leaf.
        case hosts
    }

    package let setting: Setting
    package let value: Int
    package let allowed: ClosedRange<Int>

    package init(setting: Setting, value: Int, allowed: ClosedRange<Int>) {
        self.setting = setting
        self.value = value
        self.allowed = allowed
    }

    package var description: String {
        "simulated fabric: \(setting.rawValue) is \(value); the valid range is \(allowed.lowerBound) to \(allowed.upperBound)"
    }
}
