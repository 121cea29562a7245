import BGP
import Bytes
import Testing

/// Two neighbours and the connections between them, without sockets. Bytes arrive in pieces of any size.
struct Link {
    private struct Wire {
        var toSecond: [UInt8] = []
        var toFirst: [UInt8] = []
    }

    var first: Neighbor
    var second: Neighbor
    var now = 100.0
    var pieceBytes = Int.max
    private(set) var firstEvents: [Neighbor.Event] = []
    private(set) var secondEvents: [Neighbor.Event] = []
    private(set) var isClosed: Set<Int> = []
    private(set) var bytesToSecond = 0
    private var wires: [Int: Wire] = [:]
    private var lastID = 0

    init(_ first: NeighborDefinition, _ second: NeighborDefinition) {
        self.first = Neighbor(first)
        self.second = Neighbor(second)
    }

    static func definition(
        own: UInt32, neighbor: UInt32? = nil, _ change: (inout NeighborDefinition) -> Void = { _ in }
    ) throws
        -> NeighborDefinition
    {
        var definition = NeighborDefinition(address: try #require(IPAddress("127.0.0.2")), localASN: own)
        definition.system = neighbor
        change(&definition)
        return definition
    }

    /// - Parameter firstConnects: whether the first neighbour has made the connection.
    @discardableResult
    mutating func connect(firstConnects: Bool = true) -> Int {
        lastID += 1
        wires[lastID] = Wire()
        first.connected(
            lastID, isOutgoing: firstConnects, local: IPAddress(v4: 0x7F00_0001), isRestarting: false, now: now)
        second.connected(
            lastID, isOutgoing: !firstConnects, local: IPAddress(v4: 0x7F00_0002), isRestarting: false, now: now)
        return lastID
    }

    /// Until nothing is on its way.
    mutating func settle() {
        repeat { collect() } while deliver()
    }

    mutating func pass(seconds: Double) {
        now += seconds
        first.tick(now: now)
        second.tick(now: now)
        settle()
    }

    mutating func cut(_ id: Int) {
        wires[id] = nil
        first.disconnected(id, "the connection was closed", now: now)
        second.disconnected(id, "the connection was closed", now: now)
    }

    private mutating func collect() {
        for action in first.takeActions() {
            switch action {
            case .send(let id, let bytes):
                wires[id]?.toSecond += bytes
                bytesToSecond += bytes.count
            case .close(let id): isClosed.insert(id)
            case .report(let event): firstEvents.append(event)
            case .connect: break
            }
        }
        for action in second.takeActions() {
            switch action {
            case .send(let id, let bytes): wires[id]?.toFirst += bytes
            case .close(let id): isClosed.insert(id)
            case .report(let event): secondEvents.append(event)
            case .connect: break
            }
        }
    }

    /// False when there was nothing to deliver.
    private mutating func deliver() -> Bool {
        var hasDelivered = false
        for id in wires.keys.sorted() {
            guard let wire = wires[id] else { continue }
            wires[id] = Wire(
                toSecond: Array(wire.toSecond.dropFirst(pieceBytes)), toFirst: Array(wire.toFirst.dropFirst(pieceBytes))
            )
            if !wire.toSecond.isEmpty { second.received(wire.toSecond.prefix(pieceBytes), on: id, now: now) }
            if !wire.toFirst.isEmpty { first.received(wire.toFirst.prefix(pieceBytes), on: id, now: now) }
            hasDelivered = hasDelivered || !wire.toSecond.isEmpty || !wire.toFirst.isEmpty
            collect()
            if isClosed.contains(id), wires[id].map({ $0.toFirst.isEmpty && $0.toSecond.isEmpty }) ?? false { cut(id) }
        }
        return hasDelivered
    }
}

extension Neighbor {
    mutating func export(_ announcements: [Announcement], now: Double) {
        let new = ExportSet(announcements, .init(definition))
        export(new, difference: exportSet.difference(to: new), now: now)
    }
}
