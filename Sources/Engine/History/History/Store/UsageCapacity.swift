// Predicts whether the usage of the protected period will fit, so that an incident opens long before any is evicted.

internal import Bytes
internal import Synchronization

struct UsageCapacity {
    enum Limit {
        case directory, freeSpace, memory

        fileprivate var usageShare: Double {
            self == .memory ? UsageProtection.memoryShare : UsageProtection.directoryShare
        }
    }

    /// The protected segments or chunks, each with the room that it takes.
    let extents: [Extent]
    let limit: Limit
    /// The limit for the entire history.
    let bytesMax: Int
    /// The time for which usage must be retained.
    var period: Int64 = UsageProtection.period
    /// Whether the directory is larger than a lowered limit.
    var exceedsLimit: Bool = false

    /// Checkpoints and rollups take some of the room, and eviction deletes entire segments.
    private static let usableShare: Double = 0.9
    /// A shortage is reported once this share of the room is in use, so about half of the time is left to act.
    private static let reportedShare: Double = 0.5
    /// The rate of growth is that of this newest share of the bytes, so it follows a growing network.
    private static let recentShare: Double = 0.25

    var health: StorageHealth {
        let room: Double = Double(bytesMax) * limit.usageShare * Self.usableShare
        let used: Double = extents.reduce(0) { $0 + Double($1.bytes) }
        guard used > 0, used >= room * Self.reportedShare else { return .working }
        let needed: Double = max(used, growth(ofNewest: used * Self.recentShare) * Double(period))
        guard needed > room else { return .working }
        let state: String =
            if used < room {
                "usage fills \(Int(100 * used / room)) % of its room, after which the oldest is deleted from bills"
            } else if exceedsLimit {
                "usage does not fit the lowered limit, so the directory exceeds that to retain the bills"
            } else {
                "usage fills its room, so the oldest is about to be deleted from bills, or already has been"
            }
        return .failing("\(state); \(remedy(bytes: Double(bytesMax) * needed / room))")
    }

    /// Unit: bytes per nanosecond of recording.
    private func growth(ofNewest bytesMin: Double) -> Double {
        var bytes: Double = 0
        var times = Intervals()
        for extent in extents.ordered(by: { $0.interval.upperBound > $1.interval.upperBound }) {
            // An entry has the time of the end of its hour, and an hour can take several extents.
            guard bytes < bytesMin || times.contains(extent.interval.lowerBound - PortHour.length / 2) else { break }
            bytes += Double(extent.bytes)
            times.insert(max(0, extent.interval.lowerBound - PortHour.length)..<extent.interval.upperBound)
        }
        return bytes / Double(max(PortHour.length, times.duration))
    }

    private func remedy(bytes: Double) -> String {
        let size: String = bytes < 0x1p30 ? "\(Int(bytes / 0x1p20) + 1)M" : "\(Int(bytes / 0x1p30) + 1)G"
        return switch limit {
        case .directory: "raise history.disk.max to at least \(size)"
        case .freeSpace: "enlarge the disk or delete other files, so that the history can take \(size)"
        case .memory: "store the history on disk: set history.dir, and history.disk.max to at least \(size)"
        }
    }
}

extension HistoryStore {
    var usageCapacity: UsageCapacity {
        let state: State = state.withLock { $0 }
        let disk: (any DiskSnapshot)? = state.disk
        let extents: [Extent] = UsageProtection.layers.flatMap { layer in
            disk?.fileExtents(of: layer) ?? state.layers[layer].chunks.map(\.memoryExtent)
        }
        var capacity = UsageCapacity(
            extents: extents.filter { $0.interval.upperBound > state.usageProtection.since },
            limit: disk.map { $0.diskLimit < $0.bytesMax ? .freeSpace : .directory } ?? .memory,
            bytesMax: disk.map { min($0.diskLimit, $0.bytesMax) } ?? state.bytesMax)
        capacity.exceedsLimit = capacity.limit == .directory && disk?.bytes ?? 0 > capacity.bytesMax
        if state.hiddenUntil > 0 {
            let now: Int64 = (seen?.upperBound ?? state.floor) - state.metadata.timeline.last.offset
            capacity.period = min(capacity.period, max(0, now - state.hiddenUntil))
        }
        return capacity
    }
}

extension Chunk {
    fileprivate var memoryExtent: Extent { Extent(interval: extent.interval, bytes: byteCount, exemptLevels: 0) }
}
