// Has one worker infer the counting rules from the evidence of all. In a large fabric, that takes over 100 MB and
// seconds of CPU time, which the leader needs for its model.

package import Bytes
package import CountingAnalysis
package import History
package import PacketCounting
package import Wire

/// What an inference does besides finding the rules.
package struct InferenceOptions: Sendable {
    package var needsRoles = false
    package var needsEntryPorts: Bool = false
    /// The ports that `InferredRules.uplinks` describes.
    package var unsampledPorts: [IPAddress: Set<UInt32>] = [:]
    /// The rules of an earlier inference. They are the result if they still fit.
    package var previousRules: CountingRules?

    package init() {}
}

package struct InferredRules: Sendable {
    /// In order. Together they are the window.
    package var periods: [CountingPeriod]
    package var roles: RoleSurvey?
    package let uplinks: UplinkEvidence
    /// Empty unless the options ask for them.
    package var entryPorts: EntryPorts = EntryPorts()
}

extension HistoryCoordinator {
    /// Less evidence is evaluated faster than it is sent.
    private static let delegatedObservationsMin = 20_000

    package func inferRules(
        of window: Range<Int64>, _ collected: CollectedEvidence, _ known: KnownPorts, _ options: InferenceOptions
    ) async throws -> InferredRules {
        let request = InferenceRequest(window, collected, known, options)
        let workers = sources().filter { $0.nodeName != nil && !$0.isDeparting }
        let isDelegated = collected.count >= Self.delegatedObservationsMin && !collected.isOverLimit
        // A worker may be busy.
        let response = isDelegated ? try? await workers.randomElement()?.respond(to: request) : nil
        try Task.checkCancellation()
        var result = try response ?? request.infer()
        result.roles?.gap = collected.gap
        return result
    }
}

struct InferenceRequest: HistoryRequest {
    private let window: Range<Int64>
    private let collected: CollectedEvidence
    private var known = KnownPorts()
    private var options = InferenceOptions()

    static let number: UInt8 = 111

    init(_ window: Range<Int64>, _ collected: CollectedEvidence, _ known: KnownPorts, _ options: InferenceOptions) {
        self.window = window
        self.collected = collected
        self.options = options
        self.known = known
    }

    func respond(_ context: ScanContext) throws(HistoryError) -> InferredRules { try infer() }

    func infer() throws(HistoryError) -> InferredRules {
        let evidence = try collected.merged()
        let phases = CountingPhases(of: window, evidence, collected.slots, known)
        let uplinks = UplinkEvidence(evidence, collected.slots, ports: options.unsampledPorts)
        var result = InferredRules(periods: phases.periods, uplinks: uplinks)
        if options.needsRoles { result.roles = RoleSurvey(evidence, phases.overall, lostShare: collected.lostShare) }
        if options.needsEntryPorts { result.entryPorts = EntryPorts(evidence, phases.overall, known) }
        guard let previous = options.previousRules, phases.periods.count == 1 else { return result }
        if previous.agree(with: phases.periods[0].rules, on: evidence) {
            result.periods = [CountingPeriod(window, previous)]
        }
        return result
    }

    func encode(into writer: inout WireWriter) {
        writer.write(window.lowerBound)
        writer.write(window.upperBound)
        writer.write(known)
        writer.write(options.needsRoles)
        writer.write(options.needsEntryPorts)
        writer.write(options.unsampledPorts.mapValues { $0.ordered() })
        writer.write(options.previousRules)
        collected.encode(into: &writer)
    }

    init(from reader: inout WireReader) throws(WireError) {
        let start = try reader.signed()
        let end = try reader.signed()
        guard start >= 0, start < end else { throw reader.fault(.badValue) }
        window = start..<end
        known = try reader.value()
        options.needsRoles = try reader.value()
        options.needsEntryPorts = try reader.value()
        options.unsampledPorts = try reader.value([IPAddress: [UInt32]].self).mapValues(Set.init)
        options.previousRules = try reader.value(CountingRules?.self)
        collected = try CollectedEvidence(from: &reader)
    }
}

extension InferredRules: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(periods)
        writer.write(roles)
        writer.write(uplinks)
        writer.write(entryPorts)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        periods = try reader.value()
        roles = try reader.value(RoleSurvey?.self)
        uplinks = try reader.value()
        entryPorts = try reader.value()
    }
}
