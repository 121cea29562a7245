// `weir bench`: measures the cost of decoding, aggregating and querying, also by a script, with a capture that is read into memory
// first. It prints one line of name=value pairs; rates are per second of processor time, because other processes share the cores.

internal import Benchmarks
internal import Settings

struct BenchCommand {
    private let settings: Settings

    init(_ settings: Settings) { self.settings = settings }

    func run() async throws {
        guard let job = settings.job, let path = settings.replay else { return }
        let load = try BenchLoad(path: path), definitions = try BenchDefinitions(settings.define)
        guard !load.datagrams.isEmpty else { throw CommandError("\(path) contains no UDP datagrams") }
        switch job {
        case .decode: say(DecodeBench(load).run(seconds: settings.seconds).line)
        case .aggregate: say(AggregateBench(load, definitions.topology, definitions.flows).run(seconds: settings.seconds).line)
        case .query:
            for line in try await QueryBench(load, definitions).run(settings.query, seconds: settings.seconds) { say(line) }
        case .history:
            for line in try await HistoryBench(load, definitions).run(settings.query, seconds: settings.seconds) { say(line) }
        case .reach: for line in try HistoryBench(load, definitions).directoryReach() { say(line) }
        case .script: say(try await ScriptBench(load, definitions).run())
        }
    }
}
