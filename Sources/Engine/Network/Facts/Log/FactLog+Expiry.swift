// Deletes the facts that no retained time needs, and at the size limit the oldest ones.

internal import Bytes

extension FactLog {
    /// A year of a million ports, of which 1 % change each day, takes about half of this.
    package static let bytesMax = 384 << 20
    /// The ages that are tried in turn at the size limit.
    private static let truncationDays: [Int64] = [400, 200, 100, 40, 10, 1]

    package func isNearLimit(_ bytesMax: Int = FactLog.bytesMax) -> Bool { byteCount > bytesMax / 8 * 7 }

    /// Warns well before `compacted` deletes facts at the size limit; nil if there is enough room.
    package func shortage(bytesMax: Int = FactLog.bytesMax) -> String? {
        guard byteCount > bytesMax / 4 * 3 else { return nil }
        return "they fill \(100 * byteCount / bytesMax) % of \(bytesMax >> 20) MiB, and at 87 % the oldest changes of "
            + "hosts are deleted, and then those of labels; a shorter history.retention makes room"
    }

    /// Removes duplicates, and what only the times before the horizon need. If the rest is near the limit, old facts
    /// of hosts go first, because bills do not depend on them.
    package func compacted(horizon: Int64, now: Int64, bytesMax: Int = FactLog.bytesMax) -> FactLog {
        var log = expired(before: horizon, onlyHosts: false)
        for milestone in [Milestone.hostsTruncated, .truncated] {
            for days in Self.truncationDays where log.isNearLimit(bytesMax) {
                let time = now - days * 24 * 60 * minute
                let shorter = log.expired(before: time, onlyHosts: milestone == .hostsTruncated)
                guard shorter.byteCount < log.byteCount else { continue }
                log = shorter
                log.merge(FactLog(milestone, at: time))
            }
        }
        return log
    }

    /// Removes only what the times before the horizon need of the hosts.
    package func expiringHosts(before horizon: Int64) -> FactLog { expired(before: horizon, onlyHosts: true) }

    private init(_ milestone: Milestone, at time: Int64) {
        self.init()
        let series = Series(items: [milestone.rawValue: [Fact(since: time, value: "reached")]])
        append(series.bytes, to: Attribute.milestone.rawValue, of: .network)
    }

    private func expired(before horizon: Int64, onlyHosts: Bool) -> FactLog {
        func hasEnded(_ facts: [Fact]) -> Bool { facts.end ?? .max < horizon }

        var result = FactLog()
        for (address, subject) in subjects {
            guard onlyHosts || !hasEnded(subject[.names][Item.device]) else { continue }
            let kinds = onlyHosts ? Series() : subject[.kind]
            for (number, bytes) in subject.series {
                guard let attribute = Attribute(rawValue: number), attribute.isOfHosts || !onlyHosts else {
                    result.append(bytes, to: number, of: address)
                    continue
                }
                if attribute.isTrait {
                    let findings = Series(bytes).items.mapValues {
                        $0.filter { TraitFinding($0)?.until ?? 0 > horizon }
                    }
                    result.append(Series(items: findings).bytes, to: number, of: address)
                    continue
                }
                let needed = Series(bytes).items.filter { !hasEnded($0.value) && !hasEnded(kinds[$0.key]) }
                let items = needed.mapValues { facts in Array(facts[(facts.lastIndex { $0.since <= horizon } ?? 0)...])
                }
                result.append(Series(items: items).bytes, to: number, of: address)
            }
        }
        return result
    }
}
