// Texts that people write: configuration files, and the parts of a query.

import MetricCatalogue
import Queries
import QueryScope
import Settings
import ShardEngine

func fuzzConfigurationFile(_ input: [UInt8]) {
    let resolve = { (file: [UInt8]) in
        try SettingsTable.weir.resolve(arguments: ["--config", "fuzz.conf"], environment: [:]) { _ in file }
    }
    // The round trip costs several times as much as parsing, so it is made for a reproducible sixteenth of the inputs.
    guard let settings = try? resolve(input).settings, input.reduce(0, &+).isMultiple(of: 16) else { return }
    let dump = assignments(inDumpOf: settings)
    guard let again = try? resolve(dump.text).settings else { return check(false, "a dump can be read") }
    check(assignments(inDumpOf: again).lines == dump.lines, "a dump gives the same settings again")
}

private func assignments(inDumpOf settings: Settings) -> (text: [UInt8], lines: [ArraySlice<UInt8>]) {
    let text = Array(SettingsTable.weir.dump(settings).utf8)
    return (text, text.split(separator: UInt8(ascii: "\n")).filter { $0.first != UInt8(ascii: "#") })
}

/// The lines of the input are agents, metrics of a query, columns of a table, and name=pattern pairs.
func fuzzQueryText(_ input: [UInt8]) {
    let lines = String(decoding: input, as: UTF8.self).split(separator: "\n", omittingEmptySubsequences: false)
    guard lines.count > 2 else { return }
    let agents = (try? AgentSelector(String(lines[0]))) ?? .all
    _ = try? MetricTerm.list(String(lines[1]))
    _ = try? RowQuery.table(agents: agents, columns: String(lines[2]), filter: .none)
    let pairs = lines.dropFirst(3).map { line in
        let name = line.prefix { $0 != "=" }
        return (name: String(name), pattern: String(line.dropFirst(name.count + 1)))
    }
    guard let filter = try? RowFilter(pairs) else { return }
    for pattern in filter.conditions.flatMap(\.patterns) {
        check(pattern.text.contains("*") || pattern.matches(.text(pattern.text)), "a text matches itself")
        _ = pattern.matches(.number(1e9))
        _ = pattern.matches(.text("eth0/1*"))
    }
}
