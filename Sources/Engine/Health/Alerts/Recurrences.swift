// How long a recovered fault holds its incident open. One that has returned before is expected to return again.

internal import Bytes

struct Recurrences: Sendable {
    private var latest: [Symptom.Key: (end: Int64, hold: Int64)] = [:]

    /// After a longer pause, a fault is a new one.
    static let pauseMax: Int64 = 1_800_000_000_000
    private static let countMax = 50_000

    /// Records a recovery.
    /// - Returns: nil if the incident need not wait any longer.
    mutating func hold(of symptom: Symptom, in incident: Incident, after recovery: Recovery, at now: Int64) -> Range<
        Int64
    >? {
        guard recovery.hold > 0, !symptom.condition.isSecondary else { return nil }
        let end = min(recovery.time, now)
        var hold = recovery.hold
        // A new leader knows only the occurrences that the incident lists.
        let listed = incident.symptoms.prefix(Incident.symptomsListedMax).filter { $0.key == symptom.key }
        let stored = listed.compactMap(\.end).filter { $0 < end }.max().map { (end: $0, hold: hold) }
        if let former = latest[symptom.key] ?? stored, let since = symptom.condition.since {
            let pause = since - former.end
            if (0...Recurrences.pauseMax).contains(pause) { hold = max(hold, former.hold, 2 * pause) }
        }
        if latest.count >= Recurrences.countMax {
            let newest = latest.ordered { $0.value.end > $1.value.end }.prefix(Recurrences.countMax / 2)
            latest = Dictionary(uniqueKeysWithValues: newest.map { ($0.key, $0.value) })
        }
        latest[symptom.key] = (end, hold)
        return now < end + hold ? now..<end + hold : nil
    }
}
