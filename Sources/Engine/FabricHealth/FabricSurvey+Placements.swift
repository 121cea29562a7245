// The tier and the pod of each switch, as far as its links show them.

package import Bytes
internal import NetworkModel
internal import ShardEngine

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
            found[device] = SwitchPlacement(tier: leafCablings.contains(Set(neighbors[device])) ? .leaf : upperTier)
        }
        let pods = Self.components(of: switches.filter { found[$0]?.tier != .superspine }, neighbors)
        let stems = pods.map { Self.commonStem(of: $0.map { inventory.names[$0] }) }
        let stemCounts = Dictionary(stems.map { ($0, 1) }, uniquingKeysWith: +)
        for (members, stem) in zip(pods, stems) {
            // Spines are added and replaced less often than leaves.
            let spines = members.filter { found[$0]?.tier == .spine }
            let firstSwitch = (spines.isEmpty ? members : spines).map { inventory.names[$0] }.min()
            let name = !stem.isEmpty && stemCounts[stem] == 1 ? stem : firstSwitch
            for member in members { found[member]?.pod = name }
        }
        return switches.reduce(into: [:]) { $0[devices[$1].agent] = found[$1] }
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

    /// `ams1-p2` for `ams1-p2-leaf1` and `ams1-p2-spine1`.
    private static func commonStem(of names: [String]) -> String {
        let words = names.map { $0.split(separator: "-") }
        let common = words.reduce(words[0]) { zip($0, $1).prefix { $0.0 == $0.1 }.map(\.0) }
        return common.joined(separator: "-")
    }
}
