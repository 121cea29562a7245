// The corrections of recorded samples. They outlast the findings of the shards, and are stored with the inventory.

internal import AgentRecords
internal import Bytes
internal import FabricHealth
internal import JSON

struct RateCorrectionLog {
    /// A later one prevails, so stated rates come last, and each kind is ordered by the end.
    private(set) var decided: [RateCorrection] = []
    private(set) var suspected: [RateCorrection] = []
    /// The decisions that still apply, without an end. They are also in `decided`.
    private(set) var active: [RateCorrection] = []
    /// An active decision has its `activeID`, and ends when a shard has last reported it.
    private var byID: [String: RateCorrection] = [:]
    /// Corrections that end by this time have been dropped. Unit: nanoseconds since the Unix epoch.
    private var horizon: Int64 = 0
    private var unwritten: Set<String> = []
    /// By `activeID`: the leader's uptime at which an active decision was first missing from the findings.
    private var unreportedSince: [String: Duration] = [:]

    /// An active decision ends after this time without a report, so that a replacement switch does not inherit it.
    private static let unreportedTimeMax: Duration = .seconds(3600)

    /// Beyond this number the oldest ones are dropped.
    private static let countMax: Int = 20_000

    /// How often the record of an active decision gets a later end. Unit: nanoseconds.
    private static let writePeriod: Int64 = 600_000_000_000

    init() {}

    init(records: [(id: String, value: JSONValue)]) {
        for record in records { byID[record.id] = RateCorrection(record: record.value) }
        order()
    }

    mutating func note(_ findings: [RateFinding], at now: Int64, uptime: Duration) {
        let stated: Set<String> = Set(findings.filter { $0.state == .stated }.map(\.current.subject))
        let open: [RateFinding] = findings.filter { $0.state == .suspected && !stated.contains($0.current.subject) }
        suspected = open.flatMap { $0.earlier + [$0.current.continued] }
        var hasChanged: Bool = false
        for finding in findings where finding.state != .suspected {
            for correction in finding.earlier where add(correction) { hasChanged = true }
            if follow(finding, at: now) { hasChanged = true }
        }
        if endUnreported(among: findings, uptime: uptime) { hasChanged = true }
        if hasChanged { order() }
    }

    /// It measures uptime, because no shard can report while Weir is stopped.
    /// - Returns: whether a decision has ended.
    private mutating func endUnreported(among findings: [RateFinding], uptime: Duration) -> Bool {
        let reported: Set<String> = Set(findings.filter { $0.state != .suspected }.map(\.current.activeID))
        let previous: [String: Duration] = exchange(&unreportedSince, with: [:])
        var hasEnded: Bool = false
        for id in active.map(\.activeID) where !reported.contains(id) {
            let since: Duration = previous[id] ?? uptime
            guard uptime - since >= Self.unreportedTimeMax else {
                unreportedSince[id] = since
                continue
            }
            if let known = byID[id] { _ = add(known) }
            store(nil, as: id)
            hasEnded = true
        }
        return hasEnded
    }

    /// - Returns: whether it is new.
    private mutating func add(_ correction: RateCorrection) -> Bool {
        guard !correction.interval.isEmpty, correction.interval.upperBound > horizon, byID[correction.id] == nil else {
            return false
        }
        store(correction, as: correction.id)
        return true
    }

    /// Begins, extends or ends the active decision of a finding.
    /// - Returns: whether one has begun or ended.
    private mutating func follow(_ finding: RateFinding, at now: Int64) -> Bool {
        let id: String = finding.current.activeID
        let known: RateCorrection? = byID[id]
        if let known, known.reportedRate == finding.decision?.reportedRate, known.trueRate == finding.decision?.trueRate
        {
            if now / Self.writePeriod > known.interval.upperBound / Self.writePeriod { unwritten.insert(id) }
            byID[id] = known.ending(at: max(now, known.interval.upperBound))
            return false
        }
        if let known { _ = add(known) }
        store(finding.decision?.ending(at: now), as: id)
        return true
    }

    private mutating func store(_ correction: RateCorrection?, as id: String) {
        // As precise as its record, so that a successor gives the same results.
        byID[id] = correction.flatMap { RateCorrection(record: $0.record) }
        unwritten.insert(id)
    }

    mutating func takeChanges() -> [(id: String, value: JSONValue?)] {
        exchange(&unwritten, with: []).ordered().map { ($0, byID[$0]?.record) }
    }

    private mutating func order() {
        let all = byID.ordered { ($0.value.interval.upperBound, $0.key) < ($1.value.interval.upperBound, $1.key) }
        for (id, _) in all.dropLast(Self.countMax) { store(nil, as: id) }
        let retained = all.suffix(Self.countMax)
        horizon = retained.count < Self.countMax ? 0 : retained.first?.value.interval.upperBound ?? 0
        active = retained.filter { $0.key == $0.value.activeID }.map { $0.value.ending(at: Int64.max) }
        let both: [RateCorrection] = retained.filter { $0.key != $0.value.activeID }.map(\.value) + active
        decided = both.filter { !$0.isStated } + both.filter(\.isStated)
    }
}

extension RateCorrection {
    /// Unit: nanoseconds.
    private static let millisecond: Int64 = 1_000_000

    fileprivate var subject: String { "\(port.agent) \(port.ifIndex) \(isEgress ? "out" : "in")" }
    fileprivate var activeID: String { subject + (isStated ? " stated" : "") }
    fileprivate var id: String { "\(activeID) \(interval.upperBound / Self.millisecond)" }

    fileprivate func ending(at end: Int64) -> RateCorrection {
        var changed: RateCorrection = self
        changed.interval = interval.lowerBound..<max(interval.lowerBound, end)
        return changed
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
            "from": .time(interval.lowerBound), "last": .time(interval.upperBound), "error": .number(error),
            "stated": .bool(isStated),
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
            let start = members["from"]?.nanoseconds, let last = members["last"]?.nanoseconds, start <= last,
            case .number(let error)? = members["error"], (0...1).contains(error),
            case .bool(let isStated)? = members["stated"]
        else { return nil }
        self.init(
            port: SwitchPort(agent, ifIndex), isEgress: isEgress, reportedRate: reportedRate, trueRate: trueRate,
            interval: start..<last + Self.millisecond - 1, error: error, isStated: isStated)
    }
}
