// Decides in which form and at which level the datagrams of each time are read.

internal import Bytes

/// What a scan does with datagrams.
package enum DatagramUse {
    /// The scan needs the original form.
    case payload
    /// The scan decodes single datagrams. Those that are still in memory need not be restored.
    case datagrams
    /// The scan evaluates whole compact frames, which is faster than reading the originals.
    case frames
    /// The same for a scan that reads each time only once, so that encoding the newest datagrams would not pay.
    case framesOnce
}

extension HistorySnapshot {
    struct Level {
        let interval: Range<Int64>
        let form: DatagramForm
        let level: Int
    }

    /// The finest level that is complete at each time of an interval, in order of time. Times without any are left out.
    func levels(in interval: Range<Int64>, for use: DatagramUse) -> [Level] {
        let all = Intervals(interval)
        guard use != .payload else { return levels(of: .original, at: all) }
        // Directories of format 1 have only originals.
        var original = all.intersection(missing(of: DatagramForm.compact.layers.upperBound - 1))
        if use == .datagrams {
            original.formUnion(DatagramForm.original.layers.reduce(all) { $0.intersection(timesInMemory(of: $1)) })
        }
        return (levels(of: .original, at: original) + levels(of: .compact, at: all.subtracting(original))).ordered {
            $0.interval.lowerBound < $1.interval.lowerBound
        }
    }

    private func levels(of form: DatagramForm, at times: Intervals) -> [Level] {
        var levels: [Level] = []
        var left = times
        for rank in Layer.ranks.reversed() {
            let missing = missing(of: form.layer(rank: rank))
            if rank + 1 < Layer.ranks.upperBound {
                levels += left.intersection(missing).ranges.map { Level(interval: $0, form: form, level: rank + 1) }
            }
            left = left.subtracting(missing)
        }
        return (levels + left.ranges.map { Level(interval: $0, form: form, level: 0) }).ordered {
            $0.interval.lowerBound < $1.interval.lowerBound
        }
    }

    /// What has to be read for the datagrams of these times, at the wanted level or else at the finest one that is
    /// complete.
    func parts(of levels: [Level], level wanted: Int) -> [Part] {
        levels.flatMap { one in
            let level = max(one.level, wanted)
            return one.form.layers.dropFirst(level).map { Part(layer: $0, interval: one.interval, level: level) }
        }
    }

    package struct AgentPins {
        var times = Intervals(), levels = PinLevels()
    }

    /// The parts of the pinned layers that have more datagrams than ``parts(of:level:)``, and the times of each agent
    /// in them.
    func pinned(of levels: [Level], level wanted: Int) -> (parts: [Part], agents: [IPAddress: AgentPins]) {
        var parts: [Part] = []
        var agents: [IPAddress: AgentPins] = [:]
        for form in DatagramForm.allCases where !metadata[pins: form].isEmpty {
            var coarser = Intervals()
            for one in levels where one.form == form && one.level > wanted { coarser.insert(one.interval) }
            parts += coarser.subtracting(missing(of: form.pinned)).ranges.map {
                Part(layer: form.pinned, interval: $0, level: wanted)
            }
            for (agent, pinned) in pins(form) {
                let times = pinned.intersection(coarser)
                agents[agent, default: AgentPins()].times.formUnion(times)
                guard !times.isEmpty, let stored = metadata[pinLevels: form][agent] else { continue }
                agents[agent]?.levels.formUnion(stored.map { timeline.clockTimes($0).intersection(times) })
            }
        }
        return (parts, agents)
    }

    func pins(_ form: DatagramForm) -> [IPAddress: Intervals] {
        metadata[pins: form].mapValues {
            timeline.clockTimes($0).subtracting(missing(of: form.pinned)).subtracting(expired)
        }.filter {
            !$0.value.isEmpty
        }
    }

    /// The downsampling of the busiest agent at a level.
    func oneIn(level: Int, in interval: Range<Int64>) -> Int {
        let exemptions = DatagramForm.allCases.flatMap(\.layers).flatMap {
            extents(of: $0, in: interval).map(\.exemptLevels)
        }
        return Layer.oneIn(level: level, exemptLevels: exemptions.min() ?? 0)
    }
}
