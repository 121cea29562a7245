// The simulated network as a source of datagrams, for `weir serve --demo`.

internal import Bytes
internal import Clocks
package import Datagrams
package import Simulator
internal import Synchronization

package final class DemoSource: DatagramSource, Sendable {
    private struct State {
        var networks: [any SimulatedNetwork]
        /// The time of the simulation's first tick. Unit: nanoseconds since the Unix epoch.
        let start: Int64
        var ticks: Int64 = 0
    }

    private let stopSignal = StopSignal()
    private let finished = Semaphore()
    private let state: Mutex<State>
    private let counters: IngestCounters

    /// - Parameter start: the time of the first tick. The past is processed at once, so that there are rates and a history immediately.
    package init(_ networks: [any SimulatedNetwork], start: Int64, counters: IngestCounters) {
        state = Mutex(State(networks: networks, start: start))
        self.counters = counters
    }

    /// Sends everything up to the present. Blocks.
    /// - Parameter onStep: called every `stepSeconds` of simulated time, with that time.
    package func simulatePast(into sink: any DatagramSink, stepSeconds: Int64, onStep: (Int64) -> Void) {
        var filler = BatchFiller(sink: sink, counters: counters)
        // The present moves on meanwhile, and what is left out would look like an outage. A very slow machine never catches up.
        let limit = SteadyClock.now + 120_000_000_000
        var nextStep = Int64.min
        while case let time = tick(into: &filler), time < min(SteadyClock.now, limit) {
            guard time >= nextStep else { continue }
            onStep(time)
            nextStep = time + stepSeconds * 1_000_000_000
        }
    }

    package func start(into sink: any DatagramSink) {
        startThread(named: "weir-demo") { [self] in
            var filler = BatchFiller(sink: sink, counters: counters)
            let pace = Pace(), now = SteadyClock.now
            while !stopSignal.isStopping { pace.wait(until: tick(into: &filler) - now) }
            finished.signal()
        }
    }

    /// - Returns: the time at the end of the tick.
    private func tick(into filler: inout BatchFiller) -> Int64 {
        state.withLock { state in
            state.ticks += 1
            for index in state.networks.indices {
                state.networks[index].nextTick()
                filler.add(datagramsOf: state.networks[index], start: state.start)
            }
            filler.flush()
            return state.start + state.ticks * FabricSimulator.tickNanoseconds
        }
    }

    package func stop() {
        stopSignal.request()
        finished.wait()
    }
}

extension BatchFiller {
    /// Adds the datagrams of the last tick.
    /// - Parameter start: the time at which the simulation began. Unit: nanoseconds since the Unix epoch.
    package mutating func add(datagramsOf network: some SimulatedNetwork, start: Int64) {
        for datagram in network.datagrams {
            let arrival = start + datagram.timeNanoseconds
            network.withPayload(of: datagram) { add($0, udpSource: datagram.agent, arrival: arrival) }
        }
    }
}
