// The table of causes: which fault explains which effect, and for how long. Its readers decide only whether two
// objects are related. An effect that no rule explains any more becomes an incident of its own.

package struct CauseRule: Sendable {
    /// A time that grows with a period: the polling interval of the switches, or the step of a job.
    package struct Span: Sendable {
        var periods: Double = 0
        var seconds: Int64 = 0

        /// Unit of the period and the result: nanoseconds.
        package func length(period: Int64 = 0) -> Int64 { Int64(periods * Double(period)) + seconds * second }
    }

    package let causes: Set<FabricProblem.Kind>
    let effects: Set<FabricProblem.Kind>
    /// How long before and after its cause an effect may be seen to begin.
    package private(set) var lead: Span = Span(), lag: Span = Span()
    /// The age up to which an effect is explained; nil for as long as its cause lasts.
    private(set) var lifetime: Span?
    /// How long a cause that has ended still explains effects.
    package private(set) var aftermath: Span = Span()
    /// How long the notification of an effect waits for its cause to show.
    package private(set) var wait: Span = Span()

    func explains(_ effect: FabricProblem.Kind, age: Int64 = 0) -> Bool {
        effects.contains(effect) && age <= lifetime?.length() ?? .max
    }

    package func explains(_ effect: FabricProblem.Kind, by cause: FabricProblem.Kind, age: Int64 = 0) -> Bool {
        causes.contains(cause) && explains(effect, age: age)
    }

    /// The times at which the effects of a cause may begin.
    package func onset(ofEffectsOf cause: ClosedRange<Int64>, period: Int64 = 0) -> ClosedRange<Int64> {
        cause.lowerBound - lead.length(period: period)...cause.upperBound + lag.length(period: period)
    }
}

extension CauseRule {
    private typealias Kinds = Set<FabricProblem.Kind>

    private static let all: Kinds = Set(FabricProblem.Kind.monitored)
    private static let outages: Kinds = [.linkDown, .linkFlapping]
    private static let congestion: Kinds = all.filter(\.isCongestion)
    private static let jobProblems: Kinds = all.filter(\.isOfJob)
    private static let monitoring: Kinds = [.collectorDown, .counterMismatch, .samplingStopped, .samplingMismatch]

    /// A silent switch explains the faults at the far ends of its links. Its ports come up some time after it returns.
    static let silentSwitch: CauseRule = CauseRule(
        causes: [.switchSilent], effects: [.linkDown, .saturation, .pfcPause], aftermath: Span(seconds: 60))

    /// A failed cable explains the faults of its own ports. They show for two more polls, and are listed for another
    /// two.
    static let ownCable: CauseRule = CauseRule(
        causes: outages, effects: all.subtracting([.miscabling, .railMismatch]), lag: Span(periods: 2),
        aftermath: Span(periods: 4))

    /// A failed link explains congestion on the other links of its switches. Counters show that before the status does,
    /// an imbalance takes three polls, and agents cache each for up to 5 seconds.
    static let rerouting: CauseRule = CauseRule(
        causes: outages, effects: congestion, lead: Span(periods: 2, seconds: 10), lag: Span(periods: 4, seconds: 20),
        lifetime: Span(seconds: 3_600), wait: Span(periods: 1))

    /// Rerouting explains lost traffic for less time than a high load.
    static let lossByRerouting: CauseRule = CauseRule(
        causes: outages, effects: [.discards, .pfcPause], lifetime: Span(seconds: 600))

    /// Rerouting around a LAG member without a partner, which is recognized only once its traffic has ended.
    static let reroutingByLACP: CauseRule = CauseRule(
        causes: [.linkDown], effects: congestion, lead: Span(periods: 4.5), lag: Span(periods: 4.5),
        lifetime: rerouting.lifetime)

    /// The traffic that fills one port explains the others that it fills, once its samples are read.
    static let sharedTraffic: CauseRule = CauseRule(
        causes: [.saturation, .discards], effects: congestion.subtracting([.pfcPause]), wait: Span(seconds: 8))

    /// A switch has the queue and the flows, so its port explains a full NIC whichever end is polled first.
    static let accessPort: CauseRule = CauseRule(causes: congestion, effects: [.saturation], wait: Span(periods: 3))

    /// Pauses explain the pauses upstream. Until a switch has reported all its ports, they may come from beyond it.
    static let backpressure: CauseRule = CauseRule(causes: [.pfcPause], effects: [.pfcPause], wait: Span(periods: 1.5))

    /// A loop or a storm explains congestion at every switch that it floods. Samples show it later than it began, and
    /// counters show its effects for some polls after its end. Its many samples can delay their own scan.
    static let storm: CauseRule = CauseRule(
        causes: [.bridgingLoop, .broadcastStorm], effects: congestion.union([.blackHole]),
        lead: Span(periods: 2, seconds: 10), lag: Span(periods: 2), aftermath: Span(periods: 6), wait: Span(seconds: 60)
    )

    /// A routing loop explains congestion on its links.
    static let routingLoop: CauseRule = CauseRule(
        causes: [.routingLoop], effects: congestion, lead: storm.lead, lag: storm.lag, aftermath: storm.aftermath)

    /// A black hole explains what other checks see of the traffic that its link loses.
    static let blackHole: CauseRule = CauseRule(
        causes: [.blackHole], effects: [.discards, .silentLoss], lead: storm.lead, lag: storm.lag,
        aftermath: storm.aftermath)

    /// A fault on the paths of a job explains its problem. A hash collision takes a minute to show, and a recovered
    /// step takes 15 steps.
    package static let jobPath: CauseRule = CauseRule(
        causes: all.subtracting(jobProblems).subtracting(monitoring), effects: jobProblems, lead: Span(seconds: 60),
        lag: Span(seconds: 60), aftermath: Span(periods: 15, seconds: 120), wait: Span(seconds: 60))

    /// A severe fault shows that a silent job has stalled, if it began within the delay of its counters.
    package static let jobOutage: CauseRule = CauseRule(
        causes: jobPath.causes, effects: [.jobStalled], lead: Span(seconds: 40), lag: Span(seconds: 40))

    /// The faults that explain harm to the traffic of a verdict, while they last. That harm is no problem of its own.
    static let trafficPath: CauseRule = CauseRule(
        causes: outages.union([.silentLoss, .opticalPower, .errors, .discards, .pfcPause, .saturation, .hashCollision])
            .union(all.filter(\.isOfForwarding)),
        effects: [])
}
