// Decides whether a flow query is repeated with less downsampling. The first scan is cheap, and shows how many samples
// the result needs.

internal import FlowLanguage

extension ScanPlan {
    /// The number of samples that gives a total within about 1 %.
    private static let sufficientSamples = 40_000
    /// The number of samples below which the error of a total exceeds 10 %.
    private static let accurateSamples = 400
    private static let errorMax = 0.1
    /// The number of largest flows that should be that accurate.
    static let accurateFlowCount = 10
    /// The number of samples with which 95 % of the points of a sum are within 5 %. Independent samples would need an
    /// eighth of that, but downsampling takes or leaves all samples of a datagram.
    private static let samplesPerPoint = 12_000

    /// For a filter that has matched too few samples; nil if there is no need, or no affordable plan.
    func refined(forFilterOf definition: FlowDefinition, after cells: FlowCells) -> ScanPlan? {
        let isSelective = definition.dropped || RequiredAddresses(filter: definition.filter) != nil
        let isRough = definition.filter != nil && cells.samples < Self.accurateSamples
        guard isSelective || isRough else { return nil }
        let shortfall = Double(Self.sufficientSamples) / Double(max(1, cells.samples))
        return refined(byFactor: shortfall, costMax: isSelective ? Self.selectiveCostMax : Self.filteredCostMax)
    }

    /// For the largest rates, if downsampling has made one of them inaccurate; nil as above.
    /// - Parameters:
    ///   - report: of the scan that has counted them.
    ///   - hasCountingRules: these may have been inferred from this very level, which then counts far fewer samples
    ///     than a random subset would.
    func refined(forLargest rates: [Tally], _ report: ScanReport, hasCountingRules: Bool) -> ScanPlan? {
        // Chance seldom leaves a flow less than a quarter of its expected samples.
        let improvable = rates.filter {
            4 * Double($0.samples) * Double(report.coarsest) >= Double(Self.accurateSamples)
        }
        guard improvable.isEmpty else { return refined(for: improvable, costMax: Self.accuracyBudget(after: report)) }
        return hasCountingRules ? refined(for: rates, costMax: Self.filteredCostMax) : nil
    }

    /// For a chart whose sum would show chance as spikes; nil as above.
    func refined(forPoints count: Int, samples: Int, _ report: ScanReport) -> ScanPlan? {
        // Too few samples for a total are a matter of the filter.
        guard count > 1, samples >= Self.accurateSamples else { return nil }
        let shortfall = Double(count * Self.samplesPerPoint) / Double(samples)
        return refined(byFactor: shortfall, costMax: Self.accuracyBudget(after: report))
    }

    private func refined(for rates: [Tally], costMax: Int) -> ScanPlan? {
        guard let error = rates.compactMap(\.error).max() else { return nil }
        let excess = error / Self.errorMax
        return refined(byFactor: excess * excess, costMax: costMax)
    }

    /// The finest affordable plan, because a count of distinct values cannot be scaled up; nil as above.
    func refinedForDistinctCounts(_ report: ScanReport) -> ScanPlan? {
        refined(by: Layer.ranks.count, costMax: Self.accuracyBudget(after: report))
    }

    /// Rows, such as the frames that releases 0.3 and 0.4 wrote, take ten times as long as columns.
    private static func accuracyBudget(after report: ScanReport) -> Int {
        report.columnarSurplus > 0 ? accurateCostMax : filteredCostMax
    }

    /// - Parameter factor: by which the number of samples should grow.
    private func refined(byFactor factor: Double, costMax: Int) -> ScanPlan? {
        refined(by: Layer.ranks.count { Double(Layer.oneIn(level: $0, exemptLevels: 0)) < factor }, costMax: costMax)
    }
}
