// Thresholds as users define them, for shards.

import Definitions
import MetricCatalogue
import QueryScope
import ShardEngine
import Testing

@testable import ActiveDefinitions

@Suite struct ThresholdConversionTests {
    @Test func conditions() {
        let filter = [ThresholdDefinition.FilterTerm(name: "ifname", patterns: ["swp1", "swp2"])]
        let definition = ThresholdDefinition(metric: "ifspeed", value: 9, filter: filter, byFlow: true, timeout: 0.2)
        let pairs = [(name: "ifname", pattern: "swp1"), (name: "ifname", pattern: "swp2")]
        #expect(
            ActiveThreshold(name: "x", definition, in: .standard)
                == ActiveThreshold(
                    name: "x", metric: "ifspeed", level: 9, filter: RowFilter(grouping: pairs, in: .standard),
                    byFlow: true,
                    timeoutSeconds: 0.2))
    }
}
