import Testing

@testable import FabricHealth

@Suite struct BurstTests {
    private func full(_ periods: (seconds: Int, utilization: Double)..., samples: Double = 200) -> [Range<Int>] {
        let utilizations = periods.flatMap { repeatElement($0.utilization, count: $0.seconds) }
        return Burst.allFull(utilizations: utilizations, stepSeconds: 1, samples: utilizations.map { $0 * samples })
            .map(\.steps)
    }

    @Test func aLongerIntervalHasTheBurstsOfItsParts() {
        #expect(full((30, 0.98), (6, 0), (30, 0.98)) == [0..<30, 36..<66])
        #expect(full((100, 0.83), (10, 1), (190, 0.83)) == [100..<110])
    }

    @Test func weakEvidenceIsNoBurst() {
        #expect(full((3, 1), (10, 0)).isEmpty)
        #expect(full((10, 1), samples: 5).isEmpty)
        #expect(full((10, 2)).isEmpty, "the speed is wrong")
    }
}
