// How the findings about services and tunnel endpoints are dated, stored and expired.

import Labels
import Testing
import Wire

@testable import Facts

@Suite struct TraitTests {
    private static let hour: Int64 = 60 * minute, day: Int64 = 24 * hour
    private static let origin: Int64 = 18_000 * day

    private var log = FactLog()

    /// Like a new leader, it knows only the stored facts.
    private func loaded(_ trait: Facts.Trait) throws -> TraitHistory {
        TraitHistory(of: trait, in: try FactLog(wireBytes: log.wireBytes), at: .max)
    }

    private mutating func examine(_ trait: Facts.Trait, hour: Int64, _ verdicts: [String: TraitVerdict]) throws {
        var known = try loaded(trait)
        let start: Int64 = Self.origin + hour * Self.hour
        log.merge(known.add(verdicts, during: start..<start + 20 * minute))
        #expect(try loaded(trait).timelines == known.timelines)
        #expect(try loaded(trait).examinedUntil == start + 20 * minute)
    }

    private func hours(of item: String, _ trait: Facts.Trait) throws -> [Range<Int64>] {
        let times: [Range<Int64>] = try loaded(trait).timelines[item]?.times(in: 0..<Int64.max) ?? []
        return times.map { ($0.lowerBound - Self.origin) / Self.hour..<($0.upperBound - Self.origin) / Self.hour }
    }

    @Test mutating func aServiceOutlastsItsEvidence() throws {
        try examine(.servicePort, hour: 5, ["45000": .certain])
        try examine(.servicePort, hour: 6, [:])
        #expect(try hours(of: "45000", .servicePort) == [4..<48])
        try examine(.servicePort, hour: 30, ["45000": .certain])
        try examine(.servicePort, hour: 100, ["45000": .certain])
        #expect(try hours(of: "45000", .servicePort) == [4..<72, 99..<144])
        #expect(try loaded(.switchEndpoint).examinedUntil == 0)
    }

    @Test mutating func aSteadyServiceTakesOneFactPerDay() throws {
        for hour in 0..<Int64(72) { try examine(.servicePort, hour: hour, ["45000": .certain]) }
        #expect(log[.network][.servicePort]["45000"].count == 3)
    }

    @Test mutating func onlyConclusiveEvidenceEndsACertainEndpoint() throws {
        try examine(.switchEndpoint, hour: 1, ["10.0.0.1": .certain, "10.0.0.2": .refuted])
        try examine(.switchEndpoint, hour: 3, ["10.0.0.1": .improbable])
        try examine(.switchEndpoint, hour: 5, ["10.0.0.1": .refuted])
        try examine(.switchEndpoint, hour: 7, ["10.0.0.1": .probable])
        #expect(try hours(of: "10.0.0.1", .switchEndpoint) == [0..<5])
        #expect(try loaded(.switchEndpoint).timelines["10.0.0.2"] == nil, "hosts are not stored")
    }

    @Test mutating func aWrongGuessIsCorrected() throws {
        try examine(.switchEndpoint, hour: 1, ["10.0.0.1": .probable])
        try examine(.switchEndpoint, hour: 2, ["10.0.0.1": .improbable])
        try examine(.switchEndpoint, hour: 3, ["10.0.0.1": .probable])
        #expect(try hours(of: "10.0.0.1", .switchEndpoint) == [0..<1])
    }

    @Test mutating func findingsExpireWithTheHistory() throws {
        try examine(.servicePort, hour: 1, ["45000": .certain, "45001": .certain])
        try examine(.servicePort, hour: 25, ["45000": .certain])
        log = log.compacted(horizon: Self.origin + 50 * Self.hour, now: Self.origin + 10 * Self.day)
        #expect(try loaded(.servicePort).timelines.mapValues { $0[Self.origin + 60 * Self.hour] } == ["45000": true])
        #expect(try loaded(.servicePort).examinedUntil > Self.origin + 25 * Self.hour)
    }

    @Test mutating func factsOfAWrongClockDoNotStopTheLearning() throws {
        try examine(.servicePort, hour: 1_000, ["45000": .certain])
        let known = TraitHistory(of: .servicePort, in: log, at: Self.origin)
        #expect(known.examinedUntil == 0 && known.timelines["45000"] == Dated(false))
    }

    @Test mutating func theNumberOfItemsIsLimited() throws {
        let ports: [String: TraitVerdict] = (40_000..<45_000).reduce(into: [:]) { $0["\($1)"] = .certain }
        try examine(.servicePort, hour: 1, ports)
        #expect(try loaded(.servicePort).timelines.count == Trait.servicePort.itemsMax)
    }
}
