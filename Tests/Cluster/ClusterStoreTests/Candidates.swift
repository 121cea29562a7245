// Candidates of an election that record when they led, and the check that no two ever led at the same time.

import ClusterStore
import Foundation
import Testing

final class Contest: Sendable {
    struct Reign {
        let name: String
        let term: Int64
        let lease: LeaderLease
        let start: ContinuousClock.Instant
        var end: ContinuousClock.Instant?
    }

    private struct State {
        var reigns: [Reign] = []
        var expiredTerms: Set<Int64> = []
        /// Of the candidates that have not left.
        var leases: [String: LeaderLease] = [:]
        var latest: [String: Leadership] = [:]
        var said: [String: [Leadership]] = [:]
    }

    private final class Box: @unchecked Sendable {
        let lock = NSLock()
        var state = State()
    }

    private let box = Box()

    private func with<Value>(_ body: (inout State) -> Value) -> Value { box.lock.withLock { body(&box.state) } }

    /// Starts a task that takes part until it is cancelled.
    func join(_ name: String, _ store: any ClusterStore) -> Task<Void, Never> {
        let lease = LeaderLease()
        with { $0.leases[name] = lease }
        return Task {
            for await leadership in store.campaign(Candidate(name: name, address: "\(name):7343"), lease: lease) {
                record(name, leadership, lease)
            }
        }
    }

    /// Updates arrive late on a busy machine. As for a coordinator, a leadership ends with its lease even without an update.
    private func record(_ name: String, _ leadership: Leadership, _ lease: LeaderLease) {
        with { state in
            guard state.leases[name] === lease else { return }
            for reign in state.reigns where reign.end == nil && reign.lease.isOver {
                state.expiredTerms.insert(reign.term)
                end(reign.name, &state)
            }
            // A leader begins a new term only when it has lost its lease.
            if case .leading = leadership, case .leading(let old)? = state.latest[name] { state.expiredTerms.insert(old) }
            state.latest[name] = leadership
            state.said[name, default: []].append(leadership)
            end(name, &state)
            guard case .leading(let term) = leadership else { return }
            if lease.isOver {
                state.expiredTerms.insert(term)
            } else {
                state.reigns.append(Reign(name: name, term: term, lease: lease, start: .now))
            }
        }
    }

    private func end(_ name: String, _ state: inout State) {
        if let index = state.reigns.lastIndex(where: { $0.name == name && $0.end == nil }) { state.reigns[index].end = .now }
    }

    /// Ends the leadership of a candidate that is killed or about to resign, and cannot record it itself.
    func leave(_ name: String) {
        with { state in
            end(name, &state)
            state.leases[name] = nil
            state.latest[name] = nil
        }
    }

    func latest(_ name: String) -> Leadership? { with { $0.latest[name] } }
    func said(_ name: String) -> [Leadership] { with { $0.said[name] ?? [] } }

    /// Whether a candidate has led in a later term. On a busy machine it may have lost that again, and lead in the next.
    func hasLed(_ name: String, after term: Int64) -> Bool { with { $0.reigns.contains { $0.name == name && $0.term > term } } }

    var lastTerm: Int64? { with { $0.reigns.last?.term } }

    /// Whether the leader of this term was too late in renewing its lease, which a busy machine can cause at any time.
    func hasExpired(term: Int64) -> Bool { with { $0.expiredTerms.contains(term) } }

    func isUnknown(_ name: String) -> Bool { if case .unknown? = latest(name) { true } else { false } }

    /// The present leader if all candidates agree; nil otherwise.
    var agreed: (leader: String, term: Int64)? {
        with { state in
            let leaders = state.latest.compactMap { name, leadership -> (String, Int64)? in
                if case .leading(let term) = leadership { (name, term) } else { nil }
            }
            guard leaders.count == 1, let (leader, term) = leaders.first else { return nil }
            let expected = Leadership.following(leader: Candidate(name: leader, address: "\(leader):7343"), term: term)
            let others = state.latest.filter { $0.key != leader }
            return others.allSatisfy { $0.value == expected } ? (leader, term) : nil
        }
    }

    func agreement(_ what: String, seconds: Double = 15) async throws -> (leader: String, term: Int64) {
        try await eventually("agreement: \(what)", seconds: seconds) { agreed }
    }

    /// Checks that at most one candidate led at any time, and that the term increased with every change.
    func check(sourceLocation: SourceLocation = #_sourceLocation) {
        let reigns = with { $0.reigns }.sorted { $0.start < $1.start }
        for (earlier, later) in zip(reigns, reigns.dropFirst()) {
            let end = earlier.end ?? .now
            #expect(end <= later.start, "\(earlier) overlaps \(later)", sourceLocation: sourceLocation)
            if earlier.name != later.name {
                #expect(earlier.term < later.term, "\(earlier), \(later)", sourceLocation: sourceLocation)
            } else {
                #expect(earlier.term <= later.term, "\(earlier), \(later)", sourceLocation: sourceLocation)
            }
        }
    }
}
