// Whether shards or a coordinator test a threshold.

import Definitions
import FlowLanguage
import Testing

@Suite struct ThresholdEvaluationTests {
    @Test func shardsTestAFabricWideFlowOnlyWithOtherTermsThanLabels() {
        func isInShards(_ names: [String], aggMode: String? = "edge") -> Bool {
            let filter = names.map { ThresholdDefinition.FilterTerm(name: $0, patterns: ["1"]) }
            let flow = FlowDefinition(value: "bytes", aggMode: aggMode)
            return ThresholdDefinition(metric: "f", value: 1, filter: filter).isTestedInShards(on: flow)
        }
        #expect(!isInShards([]))
        #expect(!isInShards(["label.rack"]))
        #expect(isInShards(["ifspeed"]))
        #expect(isInShards(["label.rack", "ifspeed"]))
        #expect(isInShards([], aggMode: nil))
    }
}
