// The limit on open connections. At the limit, a new connection takes the place of the one that has been idle longest.
// When none is idle, a few spare places remain for requests that are answered at once, so that a probe or a scrape gets
// its answer while all other clients wait for events.

internal import NIOCore
private import Synchronization

/// An open connection as the limit sees it.
final class ConnectionSlot: Sendable {
    fileprivate let channel: any Channel
    private let requests = Atomic<Int>(0)
    fileprivate let longPolls = Atomic<Int>(0)
    private let idle = Atomic<Int>(0)

    fileprivate init(_ channel: any Channel) {
        self.channel = channel
    }

    /// Whether a request is under way.
    var isBusy: Bool { requests.load(ordering: .relaxed) > 0 }

    func beginRequest() {
        requests.wrappingAdd(1, ordering: .relaxed)
        idleTicks = 0
    }

    func endRequest() { requests.wrappingSubtract(1, ordering: .relaxed) }

    /// Ticks since the connection was last of use to its client. Above 0 it can be closed in favour of another.
    var idleTicks: Int {
        get { idle.load(ordering: .relaxed) }
        set { idle.store(newValue, ordering: .relaxed) }
    }
}

final class ConnectionSlots: Sendable {
    private struct State {
        var places: [ObjectIdentifier: ConnectionSlot] = [:]
        var refusedCount = 0
    }

    /// Connections at once, and the most that may have long polls.
    let countMax: Int
    /// Connections beyond `countMax`, and refused connections that may stay open until their clients have read the
    /// refusal.
    private let spareCount: Int
    private let state = Mutex(State())
    /// Connections with long polls.
    private let waitingCount = Atomic<Int>(0)

    init(countMax: Int) {
        self.countMax = max(1, countMax)
        spareCount = min(64, max(1, countMax / 8))
    }

    /// A place for a new connection, released when the channel closes; nil when there is none.
    func take(_ channel: any Channel) -> ConnectionSlot? {
        let place = ConnectionSlot(channel)
        let (isTaken, idlest) = state.withLock { state in
            let idlest = state.places.count >= countMax ? removeIdlest(&state) : nil
            guard state.places.count < countMax + spareCount else { return (false, idlest) }
            state.places[ObjectIdentifier(channel)] = place
            return (true, idlest)
        }
        idlest?.channel.close(promise: nil)
        guard isTaken else { return nil }
        channel.closeFuture.whenComplete { [self] _ in
            state.withLock { _ = $0.places.removeValue(forKey: ObjectIdentifier(channel)) }
        }
        return place
    }

    /// Connections younger than a tick are spared: their request may be on its way.
    private func removeIdlest(_ state: inout State) -> ConnectionSlot? {
        guard let idlest = state.places.max(by: { $0.value.idleTicks < $1.value.idleTicks }), idlest.value.idleTicks > 0
        else { return nil }
        return state.places.removeValue(forKey: idlest.key)
    }

    /// Closes the connection whose client has not read its response for the longest time, if it is long enough.
    func closeIdlestReader() {
        let readers = state.withLock { $0.places.values.filter { $0.isBusy && $0.idleTicks > 0 } }
        readers.max { $0.idleTicks < $1.idleTicks }?.channel.close(promise: nil)
    }

    /// Counts a long poll. False, and nothing counted, when as many connections have some already.
    func beginLongPoll(on place: ConnectionSlot) -> Bool {
        guard place.longPolls.wrappingAdd(1, ordering: .relaxed).newValue == 1 else { return true }
        if waitingCount.wrappingAdd(1, ordering: .relaxed).newValue <= countMax { return true }
        endLongPoll(on: place)
        return false
    }

    func endLongPoll(on place: ConnectionSlot) {
        if place.longPolls.wrappingSubtract(1, ordering: .relaxed).newValue == 0 {
            waitingCount.wrappingSubtract(1, ordering: .relaxed)
        }
    }

    /// Whether a refused connection may stay open until its client has read the refusal: it occupies a file descriptor,
    /// too.
    func mayLinger(_ channel: any Channel) -> Bool {
        let mayLinger = state.withLock { state in
            guard state.refusedCount < spareCount else { return false }
            state.refusedCount += 1
            return true
        }
        if mayLinger { channel.closeFuture.whenComplete { [self] _ in state.withLock { $0.refusedCount -= 1 } } }
        return mayLinger
    }
}
