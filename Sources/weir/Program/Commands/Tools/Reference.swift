// `weir reference`: the reference pages of the manual in Markdown, generated from the tables that the program itself
// uses.

internal import FlowLanguage
internal import MetricCatalogue
internal import Settings

extension ReferenceTopic {
    var markdown: String {
        switch self {
        case .settings: SettingsTable.weir.markdownReference()
        case .flowKeys: ReferenceTopic.flowKeysPage.joined(separator: "\n") + "\n"
        case .metrics: ReferenceTopic.metricsPage.joined(separator: "\n") + "\n"
        }
    }

    private static var flowKeysPage: [String] {
        var lines = [
            "# Flow keys reference", "",
            """
            Flow keys are the attributes of a sample that a flow definition can group by (`keys`), match (`filter`) \
            or, if they are \
            numbers, measure (`value`). A sample counts toward a flow only if it has all of the flow's keys. `GET \
            /flowkeys/json` \
            lists the keys that occur in your traffic.
            """, "",
            """
            - **Type** is the format of the value: `number` (decimal), `string`, `mac` (12 uppercase hexadecimal \
            digits), `address` \
            (IPv4, or compressed uppercase IPv6), `boolean` (`true` or `false`) or `bits` (binary digits).
            - **Suffix** marks keys that accept `.1`, `.2` and so on to select a later header or record of the same \
            kind. For \
            example, `ipsource.1` is the inner source address of a tunneled packet. Keys of IP and transport \
            headers also accept [`.inner` and `.tunnel`](flows.md#tunnels).
            - **Source** names the header field or sFlow record, with the specification or the sFlow record numbers in \
            parentheses. \
            If several sources are listed, the first one present in the sample is used.
            """,
        ]
        for (title, keys) in FlowKeys.sections {
            lines += ["", "## \(title)", "", "| Key | Type | Suffix | Source |", "| --- | --- | --- | --- |"]
            lines += keys.map { key in
                markdownRow([
                    ([key.name] + key.aliases).map { "`\($0)`" }.joined(separator: ", "),
                    key.form == .text ? "string" : key.form.rawValue,
                    key.isNumbered ? "yes" : "", key.reference,
                ])
            }
        }
        return lines
    }

    private static var metricsPage: [String] {
        var lines = [
            "# Metrics reference", "",
            """
            These metrics are computed from the counter samples that agents send. Use their names in `/metric`, \
            `/table` and `/dump` \
            requests and in thresholds; the Prometheus endpoints add the prefix `sflow_` by default. Every flow \
            definition is also a \
            metric. `GET /metrics/json` lists the metrics that your agents report.
            """, "",
            """
            - **Type** is `gauge` (the latest value), `rate` (the increase of a counter per second, available from the \
            second \
            sample), `derived` (computed from other values of the same sample) or `string`.
            - **Source** is the field of the sFlow structure, or the formula. Each heading gives the structure's name \
            and its \
            `enterprise:format` number. Data source class 3 is a virtual machine, container or service.
            - `<N>` in a name stands for an instance number, such as a queue or an optical lane.
            """,
        ]
        for (title, structures) in Catalogue.reference {
            lines += ["", "## \(title)"]
            for (index, structure) in structures.enumerated() {
                // A structure has one more table for each of its lists.
                if index == 0 || structures[index - 1].title != structure.title {
                    lines += ["", "### \(structure.title)", "", "| Metric | Type | Source |", "| --- | --- | --- |"]
                }
                lines += structure.metrics.map { markdownRow(["`\($0.name)`", $0.type, "`\($0.source)`"]) }
            }
        }
        return lines
    }
}
