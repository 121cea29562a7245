// Within one process, every answer is identical in every bit, however agents are distributed over shards, and shards over
// threads; and it is the answer of the slow reference.

import Bytes
import DatagramBuilding
import Datagrams
import ExactStatistics
import MetricCatalogue
import Queries
import QueryDistribution
import QueryScope
import SeededRandom
import SFlow
import ShardEngine
import Testing
import Worker

@Suite struct SameAnswer {
    static let metrics = [
        "ifinoctets", "ifinucastpkts", "ifinerrors", "ifspeed", "ifinutilization", "ifoperstatus", "iftype", "ifname", "host_name",
        "os_name", "load_one", "load_one_per_cpu", "cpu_num", "hits", "level", "ifindex", "nothing",
    ]

    /// The slow reference does not know restarting agents: the shard engine's tests check their values case by case.
    @Test(arguments: seeds(2), [true, false]) func overAnySplit(seed: UInt64, restarts: Bool) async throws {
        let layouts: [(executors: Int, shards: Int)] = [(1, 1), (1, 2), (2, 2), (3, 7)]
        let processes = layouts.map { Process(executors: $0.executors, shards: $0.shards) }
        defer { for process in processes { process.stop() } }
        var stream = StreamGenerator(seed: seed, agents: 50, restarts: restarts)
        var reference = SlowReference()
        // The last pause lets most values expire; then the agents return.
        for seconds in [20, 100, 40, 400, 30] {
            let arrivals = stream.seconds(seconds)
            for arrival in arrivals { reference.take(arrival) }
            let now = arrivals.last?.time ?? 0
            for process in processes {
                process.feed(arrivals)
                await process.pool.drain()
            }
            let answers = try await processes[0].everything(at: now)
            for (process, layout) in zip(processes, layouts).dropFirst() {
                let others = try await process.everything(at: now)
                for (one, other) in zip(answers, others) where one != other {
                    Issue.record("seed \(seed), \(layout): \(one) but \(other)")
                    return
                }
                #expect(answers.count == others.count)
            }
            if !restarts { try await compare(processes[3], reference, at: now, "seed \(seed)") }
        }
    }

    private func compare(_ process: Process, _ reference: SlowReference, at now: Int64, _ note: String) async throws {
        for metric in SameAnswer.metrics {
            let values = reference.values(of: metric, at: now)
            let answers = try await process.metrics(Statistic.allCases.map { "\($0.rawValue):\(metric)" }.joined(separator: ","), at: now)
            let numbers = values.compactMap(\.value.number)
            let expected = SlowAnswer(values.map { ($0.place, $0.value) })
            for answer in answers {
                let name = Comment(rawValue: "\(note) \(answer.term.text)")
                #expect(answer.tally.count == (answer.term.statistic.isSelecting ? values.count : numbers.count), name)
                switch answer.term.statistic {
                case .max: #expect(answer.place?.place == expected.maximum, name)
                case .min: #expect(answer.place?.place == expected.minimum, name)
                case .any: #expect(answer.place?.place == values.first?.place, name)
                case .sum: #expect(isNear(answer.value, numbers.isEmpty ? nil : numbers.reduce(0, +), numbers), name)
                case .avg:
                    #expect(isNear(answer.value, numbers.isEmpty ? nil : numbers.reduce(0, +) / Double(numbers.count), numbers), name)
                case .var, .sdev: #expect((answer.value == nil) == numbers.isEmpty, name)
                case .med, .q2: #expect(answer.value == expected.quartile(2), name)
                case .q1: #expect(answer.value == expected.quartile(1), name)
                case .q3: #expect(answer.value == expected.quartile(3), name)
                case .iqr: #expect((answer.value == nil) == numbers.isEmpty, name)
                }
                if let place = answer.place {
                    let value = values.first { $0.place == place.place }?.value
                    #expect(value?.arrival == place.reading.arrival, name)
                    #expect(place.reading.value == (value?.text).map(MetricValue.text) ?? .number(value?.number ?? .nan), name)
                }
            }
            // Compares each value separately.
            let rows = try await process.table(metric, at: now)
            #expect(rows.map(\.place) == values.map(\.place), "\(note) \(metric)")
            for (row, value) in zip(rows, values) {
                let expected = value.value.text.map(MetricValue.text) ?? .number(value.value.number ?? .nan)
                #expect(row.cells[0]?.reading == Reading(value: expected, arrival: value.value.arrival), "\(note) \(metric) \(row.place)")
            }
        }
        var newest: [String: Int64] = [:]
        for row in try await process.rows(RowQuery(agents: .all, columns: .all, filter: .none), at: now) {
            for case let cell? in row.cells { newest[cell.name] = max(newest[cell.name] ?? .min, cell.reading.arrival) }
        }
        #expect(try await process.coordinator.gather(MetricArrivalQuery(), at: Instant(nanoseconds: now)).byName == newest)
        let agents = try await process.coordinator.gather(AgentQuery(agents: .all), at: Instant(nanoseconds: now))
        let alive = reference.agents.filter { reference.isAlive($0.value, at: now) }
        #expect(agents.map(\.address) == alive.keys.sorted())
        for agent in agents {
            #expect(Int(agent.statistics.datagrams) == alive[agent.address]?.datagrams)
            #expect(Int(agent.statistics.duplicates) == alive[agent.address]?.duplicates)
        }
    }

    private func isNear(_ value: MetricValue?, _ expected: Double?, _ numbers: [Double]) -> Bool {
        guard case .number(let number)? = value, let expected else { return value == nil && expected == nil }
        return abs(number - expected) <= 1e-12 * (numbers.map(abs).max() ?? 0) * Double(numbers.count)
    }
}

/// Maximum, minimum and quartiles from a sorted array.
private struct SlowAnswer {
    private let sorted: [Double]
    let maximum: Place?, minimum: Place?

    init(_ values: [(Place, SlowReference.Value)]) {
        sorted = values.compactMap(\.1.number).sorted()
        func rank(_ value: SlowReference.Value) -> (Int, Double, String) {
            value.text.map { (1, 0, $0) } ?? (0, value.number ?? 0, "")
        }
        var (largest, smallest): ((Place, SlowReference.Value)?, (Place, SlowReference.Value)?)
        // The values are in the order of their places: the first of equal ones counts.
        for value in values {
            if largest.map({ rank($0.1) < rank(value.1) }) ?? true { largest = value }
            if smallest.map({ rank(value.1) < rank($0.1) }) ?? true { smallest = value }
        }
        (maximum, minimum) = (largest?.0, smallest?.0)
    }

    func quartile(_ k: Int) -> MetricValue? {
        guard !sorted.isEmpty else { return nil }
        let position = k * (sorted.count - 1)
        let (low, quarters) = (position / 4, position % 4)
        if quarters == 0 || sorted[low] == sorted[low + 1] { return .number(sorted[low]) }
        let fraction = Double(quarters) / 4
        return .number(sorted[low] + (sorted[low + 1] - sorted[low]) * fraction)
    }
}
