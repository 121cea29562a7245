// The faults of `Simulation`.

import Membership

extension Simulation {
    private enum Fault: CaseIterable {
        case cutLink, cutLeaderLink, cutDataLink, isolateLeader
        case kill, drain, changeLeader, restoreStore, loseStore
    }

    mutating func injectFaults() {
        for index in nodes.indices {
            if !nodes[index].isRunning, chance(20) { start(index) }
            guard nodes[index].isDraining, let member = leader.members[nodes[index].name] else { continue }
            if member.join.incarnation == nodes[index].incarnation, leader.isReleased(member, now: now) { kill(index) }
        }
        if backup == nil || chance(100) { backup = stored }
        guard now >= nextFault, chance(losesMessages ? 4 : 12), let fault = Fault.allCases.randomElement(using: &random)
        else { return }
        inject(fault)
    }

    mutating func endFaults() {
        isCalm = true
        cuts = [:]
        for index in nodes.indices {
            if !nodes[index].isRunning { start(index) }
            nodes[index].isDraining = false
        }
    }

    private mutating func inject(_ fault: Fault) {
        let worker = Int.random(in: workers, using: &random)
        let ingest = Int.random(in: ingests, using: &random)
        let member = Int.random(in: nodes.indices, using: &random)
        // Both shorter and longer than a freeze.
        let end: Int64 = now + .random(in: 1...60, using: &random) * Self.second
        switch fault {
        case .cutLink: cut(worker, member, until: end)
        case .cutLeaderLink: cut(member, Self.leaderEnd, until: end)
        case .cutDataLink: cut(ingest, worker, until: end)
        case .isolateLeader:
            // The members find the leader again one after the other.
            for index in chance(2) ? workers : nodes.indices {
                cut(index, Self.leaderEnd, until: end + .random(in: 0...4, using: &random) * Self.second)
            }
        case .kill: kill(member)
        case .drain: nodes[worker].isDraining = true
        case .changeLeader: changeLeader()
        case .restoreStore, .loseStore:
            stored = fault == .restoreStore ? backup : nil
            changeLeader()
        }
    }

    /// Cuts one direction, the other, or both.
    private mutating func cut(_ one: Int, _ other: Int, until end: Int64) {
        let kind = Int.random(in: 0..<3, using: &random)
        if kind != 0 { cuts[Link(from: one, to: other)] = end }
        if kind != 1 { cuts[Link(from: other, to: one)] = end }
    }
}
