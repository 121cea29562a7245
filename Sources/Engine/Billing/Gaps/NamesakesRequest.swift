// Finds the agents that have the host name of one whose polls have resumed. One that appeared during the gap may be the
// same switch under another address, where that traffic is already billed.

internal import AgentRecords
internal import Bytes
internal import History
internal import Labels
internal import Wire

struct NamesakesRequest: HistoryRequest {
    /// By host name: the time of each agent's first checkpoint in the window.
    typealias Appearances = [String: [IPAddress: Int64]]

    let names: [IPAddress: String]
    let window: Range<Int64>

    static let number: UInt8 = 69

    func respond(_ context: ScanContext) -> Scanned<Appearances> {
        let wanted = Set(names.values)
        let others = context.profiles.compactMapValues(\.hostName).filter { wanted.contains($1) && names[$0] == nil }
        var found = Appearances()
        guard !others.isEmpty else { return Scanned(report: ScanReport(), result: found) }
        let snapshot = HistorySnapshot(context.store)
        _ = snapshot.readCheckpoints(in: window, agents: Set(others.keys), isCancelled: context.isCancelled) {
            port, arrival, _ in
            guard let name = others[port.agent], arrival < found[name]?[port.agent] ?? .max else { return }
            found[name, default: [:]][port.agent] = arrival
        }
        return Scanned(report: ScanReport(), result: found)
    }
}

extension ScanPlan {
    /// When the namesakes of each agent appeared.
    func namesakes(of resumptions: [Resumption], in window: Range<Int64>) async throws -> [IPAddress: [Int64]] {
        let names = resumptions.reduce(into: [IPAddress: String]()) { $0[$1.port.agent] = $1.hostName }
        var all = NamesakesRequest.Appearances()
        _ = try await scan { _ in
            NamesakesRequest(names: names, window: window)
        } merge: { part in
            all.merge(part) { $0.merging($1, uniquingKeysWith: min) }
        }
        // A name that many agents have is a default.
        let sharing = Dictionary(grouping: names.values) { $0 }
        return names.compactMapValues { sharing[$0]?.count == 1 ? all[$0].map { Array($0.values) } : nil }
    }
}

extension NamesakesRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(names)
        writer.write(interval: window)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(names: try reader.value(), window: try reader.interval().clamped(to: 0..<historyTimeMax))
    }
}
