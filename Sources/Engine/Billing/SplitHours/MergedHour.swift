// Merges what the sources have of a split hour into the pieces that a single server would read.

internal import Bytes
internal import History

struct MergedHour {
    /// The agent of a single port.
    private final class MergedAgent: RecordedAgent {
        let address: IPAddress
        private let hasVirtualPort: Bool

        init(of piece: SplitPiece) {
            address = piece.key.recorded.agent
            hasVirtualPort = piece.isVirtual
        }

        func isVirtual(_ ifIndex: UInt32) -> Bool { hasVirtualPort }
    }

    private struct Ports: Hashable {
        let current: PortID, recorded: PortID

        init(of piece: SplitPiece) { (current, recorded) = (piece.key.port, piece.key.recorded) }
    }

    let hour: Range<Int64>
    private var pieces: [SplitPiece] = []
    /// The positions of the pieces with polls.
    private var indices: [SplitPiece.Key: Int] = [:]
    /// The ports about whose changes the sources disagree, so that their parts are ranked separately.
    private var unmerged: Set<Ports> = []

    /// Each source has at most one more than the numberings that it retains. An invalid response must not cost more.
    private static let periodsPerPortMax: Int = 64

    /// - Parameter wanted: the times that pieces may have.
    init(_ hour: Range<Int64>, wanted: Range<Int64>, merging parts: [SplitPiece]) throws {
        self.hour = hour
        let wanted: Range<Int64> = wanted.clamped(to: hour)
        let isInRange: Bool = parts.allSatisfy { $0.key.times.clamped(to: wanted) == $0.key.times }
        guard isInRange else { throw HistoryError.invalidResponse }
        let periods: [Ports: [Range<Int64>]] = Self.periods(of: parts)
        for part in parts {
            if let piece = part.limited(to: periods[Ports(of: part)] ?? []) { try add(piece) }
        }
        unmerged = Set(Self.periods(of: pieces).filter { Self.haveOverlap($0.value) }.keys)
    }

    /// The distinct times in which the sources believe that a port had its recorded address and ifIndex.
    private static func periods(of pieces: [SplitPiece]) -> [Ports: [Range<Int64>]] {
        var periods: [Ports: [Range<Int64>]] = [:]
        for piece in pieces {
            guard case .polls = piece.traffic, let period = piece.read.bounds else { continue }
            let known: [Range<Int64>] = periods[Ports(of: piece)] ?? []
            guard !known.contains(period), known.count < periodsPerPortMax else { continue }
            periods[Ports(of: piece)] = known + [period]
        }
        return periods
    }

    private static func haveOverlap(_ periods: [Range<Int64>]) -> Bool {
        periods.indices.contains { index in periods[..<index].contains { $0.overlaps(periods[index]) } }
    }

    private mutating func add(_ piece: SplitPiece) throws {
        guard case .polls(var sums) = piece.traffic else { return pieces.append(piece) }
        guard sums.hour == hour else { throw HistoryError.invalidResponse }
        guard let index = indices[piece.key], case .polls(let known) = pieces[index].traffic else {
            indices[piece.key] = pieces.count
            return pieces.append(piece)
        }
        sums.merge(known)
        pieces[index].traffic = .polls(sums)
        if piece.isVirtual { pieces[index].isVirtual = true }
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
            let isUnmerged: Bool = unmerged.contains(Ports(of: piece))
            for hour in hours {
                body(
                    UsagePiece(
                        port: key.port, agent: agent, hour: hour, times: key.times, read: piece.read, isGap: isGap,
                        isUnmerged: isUnmerged))
            }
        }
    }
}
