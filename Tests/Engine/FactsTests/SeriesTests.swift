// Finding the changed ports of a series without decoding it.

import Testing

@testable import Facts

@Suite struct SeriesTests {
    @Test func onlyPortsWithTheirLatestValueAreSkipped() {
        func facts(_ values: String?...) -> [Fact] {
            values.enumerated().map { Fact(since: Int64($0) * minute, value: $1) }
        }
        let series = Series(items: [
            "1": facts("unknown", "host"), "2": facts("host", "fabric"), "3": facts("host", nil), "4": facts("host"),
            "6": facts("fabric", "unused", "host"), Item.source: facts("known"),
        ])
        let values: [UInt32: String] = [1: "host", 2: "host", 3: "host", 5: "host", 6: "host"]
        #expect(Series.ports(in: series.bytes, differingFrom: values, at: minute) == [2, 3, 4, 5, 6])
        #expect(Series(series.bytes, ports: [2]).items == ["2": series["2"], Item.source: series[Item.source]])
    }
}
