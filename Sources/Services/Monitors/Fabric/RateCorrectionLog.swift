// The corrections of recorded samples. They outlast the findings of the shards, and are stored with the inventory.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import JSON

struct RateCorrectionLog {
    /// Ordered by their end, so that a later decision prevails.
    private(set) var decided: [RateCorrection] = []
    private(set) var suspected: [RateCorrection] = []
    private var byID: [String: RateCorrection] = [:]
    private var unwritten: Set<String> = []

    /// Beyond this number the oldest ones are dropped.
    private static let countMax: Int = 20_000

    init() {}

    init(records: [(id: String, value: JSONValue)]) {
        for record in records { byID[record.id] = RateCorrection(record: record.value) }
        order()
    }

    mutating func note(_ findings: [RateFinding]) {
        suspected = findings.filter { $0.state == .suspected }.flatMap { $0.earlier + [$0.current.continued] }
        let oldest: Int64 = decided.count < Self.countMax ? 0 : decided[0].interval.upperBound
        let all: [RateCorrection] = findings.filter { $0.state != .suspected }.flatMap(\.earlier)
        let new: [RateCorrection] = all.filter { $0.interval.upperBound > oldest && byID[$0.id] == nil }
        guard !new.isEmpty else { return }
        for correction in new {
            // As precise as its record, so that a successor gives the same results.
            byID[correction.id] = RateCorrection(record: correction.record)
            unwritten.insert(correction.id)
        }
        order()
    }

    mutating func takeChanges() -> [(id: String, value: JSONValue?)] {
        exchange(&unwritten, with: []).ordered().map { ($0, byID[$0]?.record) }
    }

    private mutating func order() {
        let all = byID.ordered { ($0.value.interval.upperBound, $0.key) < ($1.value.interval.upperBound, $1.key) }
        for (id, _) in all.dropLast(Self.countMax) {
            byID[id] = nil
            unwritten.insert(id)
        }
        decided = all.suffix(Self.countMax).map(\.value)
    }
}

extension RateCorrection {
    /// Unit: nanoseconds.
    private static let millisecond: Int64 = 1_000_000

    fileprivate var id: String {
        "\(port.agent) \(port.ifIndex) \(isEgress ? "out" : "in") \(interval.upperBound / Self.millisecond)"
    }

    /// The same for all later samples.
    fileprivate var continued: RateCorrection {
        RateCorrection(
            port: port, isEgress: isEgress, reportedRate: reportedRate, trueRate: trueRate,
            interval: interval.upperBound..<Int64.max)
    }

    fileprivate var record: JSONValue {
        .members([
            "agent": .string(port.agent.description), "ifIndex": .count(Int(port.ifIndex)), "egress": .bool(isEgress),
            "reportedRate": .count(Int(reportedRate)), "trueRate": .count(Int(trueRate)),
            "from": .time(interval.lowerBound), "last": .time(interval.upperBound),
        ])
    }

    /// nil if the record is damaged.
    fileprivate init?(record: JSONValue) {
        func integer(_ name: String) -> UInt32? {
            if case .number(let number)? = record.object?[name] { UInt32(exactly: number) } else { nil }
        }
        guard let members = record.object, let agent = members["agent"]?.text.flatMap({ IPAddress($0) }),
            let ifIndex = integer("ifIndex"), case .bool(let isEgress)? = members["egress"],
            let reportedRate = integer("reportedRate"), let trueRate = integer("trueRate"), trueRate > 0,
            let start = members["from"]?.nanoseconds, let last = members["last"]?.nanoseconds, start <= last
        else { return nil }
        self.init(
            port: SwitchPort(agent, ifIndex), isEgress: isEgress, reportedRate: reportedRate, trueRate: trueRate,
            interval: start..<last + Self.millisecond - 1)
    }
}
