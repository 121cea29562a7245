// Attacks as threshold events, for `/events/json` and its long polls.

internal import AgentRecords
internal import Bytes
internal import Packets
internal import Protection
internal import QueryScope
internal import ShardEngine

extension Detector.Event {
    /// Outgoing attacks have their own names, so that no receiver mistakes their source for a target to mitigate.
    var name: String {
        let name =
            switch self {
            case .began: "begin"
            case .grew: "growth"
            case .actionChanged: "action"
            case .ended: "end"
            }
        return attack.key.scope == .outgoing ? "outgoing_\(name)" : name
    }

    var load: Load {
        switch self {
        case .began, .actionChanged: attack.load
        case .grew, .ended: attack.peak
        }
    }
}

extension ThresholdEvent {
    private static let attackPrefix = "protection_"

    /// - Parameter entry: where most of the attack arrives; nil if that is no longer known.
    init(_ event: Detector.Event, at time: Int64, entry: Place?) {
        let attack = event.attack
        let load = event.load
        var flowKey = "\(attack.key.target),\(attack.key.kind.name),\(attack.group)"
        if case .actionChanged = event { flowKey += ",\(attack.action?.rawValue ?? "none")" }
        if attack.key.scope == .group { flowKey += ",\(AttackKey.Scope.group.rawValue)" }
        self.init(
            time: time, threshold: ThresholdEvent.attackPrefix + event.name, metric: attack.key.kind.name,
            level: attack.thresholds.packets ?? 0, value: load.packets, agent: entry?.agent ?? IPAddress(v4: 0),
            source: entry?.source ?? .named(""), flowKey: flowKey, values: [load.bits, load.sources])
    }

    /// The first event of each attack that has begun and not ended.
    static func openAttacks(in events: [ThresholdEvent]) -> [AttackKey: ThresholdEvent] {
        events.reduce(into: [:]) { open, event in
            guard let key = event.attackKey else { return }
            open[key] = event.threshold.hasSuffix("_end") ? nil : open[key] ?? event
        }
    }

    var load: Load {
        func finite(_ value: Double?) -> Double { value.flatMap { $0.isFinite ? max(0, $0) : nil } ?? 0 }
        return Load(packets: finite(value), bits: finite(values.first), sources: finite(values.dropFirst().first))
    }

    private var attackKey: AttackKey? {
        let fields = flowKey?.split(separator: ",") ?? []
        let name = threshold.dropFirst(ThresholdEvent.attackPrefix.count)
        guard threshold.hasPrefix(ThresholdEvent.attackPrefix),
            ["begin", "growth", "action", "end"].contains(name.trimmingPrefix("outgoing_")),
            let target = fields.first.flatMap({ AddressPrefix(String($0)) }), let kind = FloodKind(name: metric)
        else { return nil }
        let isOfGroup = fields.count > 3 && fields.last == AttackKey.Scope.group.rawValue[...]
        return AttackKey(target, kind, name.hasPrefix("outgoing_") ? .outgoing : isOfGroup ? .group : .target)
    }
}
