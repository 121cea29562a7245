// Patterns match an IPv6 address in any notation.

import MetricCatalogue
import QueryScope
import Testing

@Suite struct AddressPatternTests {
    private static let cases: [(pattern: String, value: String, matches: Bool)] = [
        ("2001:db8:0:a::1", "2001:DB8:0:A::1", true), ("2001:0db8:0000:000a:0:0:0:0001", "2001:DB8:0:A::1", true),
        ("[2001:db8:0:a::1]", "2001:DB8:0:A::1", true), ("2001:db8:0:a::1", "2001:DB8:0:A::11", false),
        ("2001:db8:0:a:*", "2001:DB8:0:A::1", true), ("2001:0db8:0:000a:*", "2001:DB8:0:A::1", true),
        ("2001:db8:0:a:*", "2001:DB8:0:AB::1", false), ("2001:db8:0:0:*", "2001:DB8::1", true),
        ("2001:db8::*", "2001:DB8::1", true), ("::ffff:10.0.0.1", "10.0.0.1", true),
        // Names retain their case and their zeros.
        ("fa:*", "FA:1", false), ("*:01", "e1:1", false),
    ]

    @Test(arguments: cases.indices) func notations(index: Int) {
        let (pattern, value, matches) = Self.cases[index]
        let metric = MetricName(RowFilter.agent, in: .standard)
        // More than two patterns have an index.
        for patterns in [[pattern], [pattern, "a", "b*"]] {
            let condition = RowFilter.Condition(metric: metric, patterns: patterns.map(Pattern.init))
            #expect(condition.matches(.text(value)) == matches, "\(patterns) and \(value)")
        }
    }
}
