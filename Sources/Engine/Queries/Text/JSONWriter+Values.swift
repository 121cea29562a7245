// Values of metrics and flows in JSON answers.

package import JSON
package import MetricCatalogue
package import ShardEngine

extension JSONWriter {
    package mutating func value(_ value: MetricValue) {
        switch value {
        case .number(let number): self.number(number)
        case .text(let text): string(text)
        }
    }

    /// Writes a value with its data source, in the format of `/table` and `/dump`.
    package mutating func value(
        _ agent: String, _ source: String, _ metric: String, _ reading: Reading, _ topKeys: [TopKey]?,
        at instant: Instant
    ) {
        object { json in
            json.member("agent", agent)
            json.member("dataSource", source)
            json.member("metricName", metric)
            json.member("metricValue") { $0.value(reading.value) }
            json.member("lastUpdate", instant.age(of: reading.arrival))
            json.topKeys(topKeys, at: instant)
        }
    }

    /// Writes the largest flows of a flow metric; nothing for other metrics.
    package mutating func topKeys(_ topKeys: [TopKey]?, at instant: Instant) {
        guard let topKeys else { return }
        member("topKeys") { json in
            json.array { json in
                for top in topKeys {
                    json.element { json in
                        json.object { json in
                            json.member("key", top.key)
                            json.member("value", top.value)
                            json.member("lastUpdate", instant.age(of: top.arrival))
                        }
                    }
                }
            }
        }
    }
}
