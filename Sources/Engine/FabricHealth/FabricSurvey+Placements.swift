// The tier and the pod of each switch, as far as its links show them.

internal import AgentRecords
package import Bytes
internal import NetworkModel

package struct SwitchPlacement: Equatable, Sendable {
    package enum Tier: String, Sendable { case leaf, spine, superspine }

    package let tier: Tier
    /// Leaves and spines that are connected without a superspine.
    package fileprivate(set) var pod: String?
}

extension FabricSurvey {
    /// Reads all links, so call it only when `tierRevision` has changed.
    package var switchPlacements: [IPAddress: SwitchPlacement] {
        let devices = inventory.devices
        let neighbors = inventory.switchNeighbors(links)
        let switches = tiers.indices.filter { tiers[$0] != .max && !devices[$0].isHost }
        // An idle leaf is as far from hosts as a superspine, but is cabled like the other leaves.
        let leafCablings = Set(switches.filter { tiers[$0] == 0 }.map { Set(neighbors[$0]) })
        var found = [SwitchPlacement?](repeating: nil, count: devices.count)
        for device in switches {
            let upperTier: SwitchPlacement.Tier = tiers[device] == 1 ? .spine : .superspine
            let isLeaf = isCabling(Set(neighbors[device]), likeOneOf: leafCablings)
            found[device] = SwitchPlacement(tier: isLeaf ? .leaf : upperTier)
        }
        let pods = Self.components(of: switches.filter { found[$0]?.tier != .superspine }, neighbors)
        let candidates = pods.map { members in
            let leaves = members.filter { found[$0]?.tier == .leaf }.map { inventory.names[$0] }
            let spines = members.filter { found[$0]?.tier == .spine }.map { inventory.names[$0] }
            // Spines are added and replaced less often than leaves.
            let first = spines.min() ?? leaves.min() ?? ""
            return (firstSwitch: first, stem: Self.stem(of: first, sharedWith: leaves))
        }
        let stemCounts = Dictionary(candidates.map { ($0.stem, 1) }, uniquingKeysWith: +)
        for (members, names) in zip(pods, candidates) {
            let isDistinctive = !names.stem.isEmpty && stemCounts[names.stem] == 1
            for member in members { found[member]?.pod = isDistinctive ? names.stem : names.firstSwitch }
        }
        return switches.reduce(into: [:]) { $0[devices[$1].agent] = found[$1] }
    }

    /// Whether a switch has most of the neighbors of a leaf, and no others. Some uplinks may not be discovered yet.
    private func isCabling(_ cabling: Set<Int>, likeOneOf leafCablings: Set<Set<Int>>) -> Bool {
        if leafCablings.contains(cabling) { return true }
        return leafCablings.contains { leaf in
            guard 2 * cabling.count > leaf.count, cabling.isSubset(of: leaf) else { return false }
            // A core above one pod differs from its leaves only by their MLAG peers.
            return leaf.subtracting(cabling).allSatisfy { tiers[$0] != 0 }
        }
    }

    private static func components(of devices: [Int], _ neighbors: [[Int]]) -> [[Int]] {
        var unvisited = Set(devices)
        var components: [[Int]] = []
        for first in devices where unvisited.remove(first) != nil {
            var members = [first]
            var next = 0
            while next < members.count {
                members += neighbors[members[next]].compactMap { unvisited.remove($0) }
                next += 1
            }
            components.append(members)
        }
        return components
    }

    /// `ams1-p2` for `ams1-p2-spine1`, if at least half of the leaves begin like that. So a border leaf with another
    /// name does not rename its pod.
    private static func stem(of name: String, sharedWith leaves: [String]) -> String {
        let words = name.split(separator: "-")
        let lengths = leaves.map { zip(words, $0.split(separator: "-")).prefix { $0.0 == $0.1 }.count }.ordered()
        return words.prefix(lengths.isEmpty ? 0 : lengths[lengths.count / 2]).joined(separator: "-")
    }
}
