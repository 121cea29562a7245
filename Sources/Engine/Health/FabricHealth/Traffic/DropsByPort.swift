// The drop rate of each port. Counters, samples and notifications describe the same packets, and so do a switch, a LAG
// and its members: each packet is in one rate only, so that the rates add up.

internal import Bytes
internal import NetworkModel

struct DropsByPort {
    /// Unit: packets per second.
    private(set) var rates: [DropPort: Double] = [:]

    /// For input and for output: the factors by which the estimates of a port's drops add up to its rate.
    private var calibrations: [Bool: [DropPort: Double]] = [:]

    /// - Parameter seconds: the time that the drops cover.
    init(_ drops: [Drop], counters: [DiscardRates], seconds: Double, _ inventory: Inventory) {
        let dropsOfAgent = Dictionary(grouping: drops, by: \.agent)
        let countersOfAgent = Dictionary(grouping: counters, by: \.agent)
        for agent in Set(dropsOfAgent.keys).union(countersOfAgent.keys) {
            for isEgress in [false, true] {
                var ports: [UInt32?: DropEvidence] = [:]
                for drop in dropsOfAgent[agent] ?? [] where drop.isEgress == isEgress {
                    ports[drop.port, default: DropEvidence()].estimate += drop.estimate
                    ports[drop.port]?.variance += drop.variance
                }
                for counter in countersOfAgent[agent] ?? [] {
                    let rate = isEgress ? counter.output : counter.input
                    ports[counter.ifIndex, default: DropEvidence()].counted = rate ?? 0
                    if let polled = counter.seconds, polled < seconds {
                        ports[counter.ifIndex]?.coverage = polled / seconds
                    }
                }
                add(ports, of: agent, isEgress: isEgress, inventory)
            }
        }
    }

    /// The drop with its part of its port's rate, which is more exact than the samples that name the port.
    func calibrated(_ drop: Drop) -> Drop {
        var drop = drop
        drop.estimate *= calibrations[drop.isEgress]?[drop.dropPort] ?? 1
        return drop
    }

    /// - Parameter ports: of one direction. The key nil has the drops whose port is unknown.
    private mutating func add(
        _ ports: [UInt32?: DropEvidence], of agent: IPAddress, isEgress: Bool, _ inventory: Inventory
    ) {
        var found = ports.mapValues(\.rate)
        // The drops of a group that the counters of its ports do not include.
        func remainder(of group: UInt32?, among members: [UInt32]) -> Double {
            let unexplained = members.reduce(0) { $0 + (found[$1] ?? 0) - (ports[$1]?.estimate ?? 0) }
            return max(0, (ports[group]?.estimate ?? 0) - max(0, unexplained))
        }
        for lag in inventory.indexOfAgent[agent].map({ inventory.lagsOfDevice[$0] }) ?? [] {
            let members = inventory.lags[lag]?.map(\.ifIndex) ?? []
            guard members.contains(where: { ports[$0]?.counted ?? 0 > 0 }) else {
                // Only the LAG has a counter, which includes what was sampled at its members.
                let atMembers = members.reduce(0) { $0 + (found[$1] ?? 0) }
                found[lag.ifIndex] = max(ports[lag.ifIndex]?.estimate ?? 0, (found[lag.ifIndex] ?? 0) - atMembers)
                continue
            }
            found[lag.ifIndex] = remainder(of: lag.ifIndex, among: members)
        }
        found[UInt32?.none] = remainder(of: nil, among: ports.keys.compactMap(\.self).ordered())
        for (ifIndex, rate) in found {
            let port = DropPort(agent: agent, ifIndex: ifIndex)
            rates[port, default: 0] += rate
            guard let own = ports[ifIndex], own.counted > 0, own.explains(rate, with: ports[nil]) else { continue }
            calibrations[isEgress, default: [:]][port] = rate / own.estimate
        }
    }
}

/// About one direction of one port.
private struct DropEvidence {
    /// The estimate from samples and notifications, which cover the entire interval.
    var estimate = 0.0
    var variance = 0.0
    /// The counter's mean, and the share of the interval that its polls cover.
    var counted = 0.0
    var coverage = 1.0

    /// For 95 % confidence.
    private static let standardErrors = 2.0

    /// Whether its drops can be those of the rate. Otherwise some of that has reasons which were not reported.
    /// - Parameter unlocated: the drops of its switch whose port is unknown.
    func explains(_ rate: Double, with unlocated: DropEvidence?) -> Bool {
        let error = Self.standardErrors * (variance + (unlocated?.variance ?? 0)).squareRoot()
        return estimate > 0 && estimate + (unlocated?.estimate ?? 0) + error >= rate
    }

    /// The counter is exact, but only between its polls. The larger of both values would have an upward bias.
    var rate: Double {
        let error = Self.standardErrors * variance.squareRoot()
        let countedMin = counted * coverage
        let missesDrops = estimate + error < countedMin
        let agrees = counted > 0 && abs(estimate - counted) <= error
        return missesDrops || agrees ? counted : max(estimate, countedMin)
    }
}
