// Merges what the hosts have of a split hour into the pieces that a single server would read.

internal import Bytes
internal import History

struct MergedHour {
    /// The agent of a single port.
    private final class MergedAgent: RecordedAgent {
        let address: IPAddress
        private let name: String?
        private let hasVirtualPort: Bool

        init(of piece: SplitPiece) {
            address = piece.key.recorded.agent
            name = piece.recordedName
            hasVirtualPort = piece.isVirtual
        }

        func recordedName(of ifIndex: UInt32) -> String? { name }
        func isVirtual(_ ifIndex: UInt32) -> Bool { hasVirtualPort }
    }

    private struct Ports: Hashable {
        let current: PortID, recorded: PortID

        init(of piece: SplitPiece) { (current, recorded) = (piece.key.port, piece.key.recorded) }
    }

    let hour: Range<Int64>
    /// The current names of the ports.
    private(set) var names: [PortID: String] = [:]
    private var pieces: [SplitPiece] = []
    /// The positions of the pieces with polls.
    private var indices: [SplitPiece.Key: Int] = [:]

    /// Each host has at most one more than the numberings that it retains. An invalid response must not cost more.
    private static let periodsPerPortMax: Int = 64

    /// - Parameter wanted: the times that pieces may have.
    init(_ hour: Range<Int64>, wanted: Range<Int64>, merging parts: [SplitPiece]) throws {
        self.hour = hour
        let wanted: Range<Int64> = wanted.clamped(to: hour)
        var periods: [Ports: [Range<Int64>]] = [:]
        for part in parts {
            guard part.key.times.clamped(to: wanted) == part.key.times else { throw HistoryError.invalidResponse }
            guard case .polls = part.traffic, let period = part.read.bounds else { continue }
            let known: [Range<Int64>] = periods[Ports(of: part)] ?? []
            guard !known.contains(period), known.count < Self.periodsPerPortMax else { continue }
            periods[Ports(of: part)] = known + [period]
        }
        for part in parts {
            if let piece = part.limited(to: periods[Ports(of: part)] ?? []) { try add(piece) }
        }
    }

    private mutating func add(_ piece: SplitPiece) throws {
        names[piece.key.port] = Self.commonName(names[piece.key.port], piece.currentName)
        guard case .polls(var sums) = piece.traffic else { return pieces.append(piece) }
        guard sums.hour == hour else { throw HistoryError.invalidResponse }
        guard let index = indices[piece.key], case .polls(let known) = pieces[index].traffic else {
            indices[piece.key] = pieces.count
            return pieces.append(piece)
        }
        sums.merge(known)
        pieces[index].traffic = .polls(sums)
        pieces[index].recordedName = Self.commonName(pieces[index].recordedName, piece.recordedName)
        if piece.isVirtual { pieces[index].isVirtual = true }
    }

    /// A host may not have learned a name. The choice must not depend on the order of the responses.
    private static func commonName(_ first: String?, _ second: String?) -> String? {
        [first, second].compactMap(\.self).min()
    }

    /// - Parameter agents: their recorded or current addresses; nil for all.
    func forEachPiece(among agents: Set<IPAddress>?, _ body: (UsagePiece) -> Void) {
        for piece in pieces {
            let key: SplitPiece.Key = piece.key
            if let agents, !agents.contains(key.recorded.agent), !agents.contains(key.port.agent) { continue }
            var hours: [PortHour] = []
            var isGap: Bool = false
            switch piece.traffic {
            case .polls(let sums): sums.finish(as: key.recorded.ifIndex, into: &hours) { piece.isVirtual }
            case .gap(let gap):
                hours = [gap.hour]
                isGap = true
            }
            let agent = MergedAgent(of: piece)
            for hour in hours {
                body(
                    UsagePiece(
                        port: key.port, agent: agent, hour: hour, times: key.times, read: piece.read, isGap: isGap))
            }
        }
    }
}
