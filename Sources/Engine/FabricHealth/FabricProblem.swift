// Something that is wrong in the fabric now.

package import Bytes
package import JSON

package struct FabricProblem: Hashable, Sendable {
    /// In the order in which problems of equal severity are ranked: likely causes before their symptoms.
    package enum Kind: String, CaseIterable, Sendable {
        case collectorDown = "collector_down"
        case switchSilent = "switch_silent", linkDown = "link_down", linkFlapping = "link_flapping", silentLoss = "silent_loss"
        case opticalPower = "optical_power", errors, discards, pfcPause = "pfc_pause", saturation
        case ecmpImbalance = "ecmp_imbalance", lagImbalance = "lag_imbalance", miscabling
        case samplingMismatch = "sampling_mismatch"

        var isCongestion: Bool { [.discards, .pfcPause, .saturation, .ecmpImbalance, .lagImbalance].contains(self) }
    }

    package enum Severity: String, Comparable, CaseIterable, Sendable {
        case info, warning, critical

        package static func < (a: Severity, b: Severity) -> Bool { a != b && (a == .info || b == .critical) }
    }

    /// A port, or a whole device.
    package struct Location: Hashable, Sendable, CustomStringConvertible {
        package let agent: IPAddress?
        package let node: String
        package var ifIndex: UInt32?
        package var port: String?

        package var description: String { port.map { "\(node) \($0)" } ?? node }

        static let collector = Location(agent: nil, node: "weir")
    }

    package struct Evidence: Hashable, Sendable {
        package let name: String
        package let value: Double
    }

    /// A problem that is over, with its end.
    package typealias Past = (problem: FabricProblem, end: Int64, hasLostData: Bool)

    /// The same for as long as the problem lasts, and on every coordinator.
    package let id: String
    package let kind: Kind
    package let severity: Severity
    /// Unit: nanoseconds since the Unix epoch.
    package internal(set) var start: Int64
    package let location: Location
    /// The other end of the link.
    package internal(set) var peer: Location?
    package internal(set) var link: String?
    /// One sentence that includes the location.
    package let summary: String
    package let evidence: [Evidence]
    /// What it is about. Problems that have a subject in common have one cause.
    package internal(set) var subjects: [String] = []
    /// Whether another problem explains it. `subjects` are then that problem's.
    package internal(set) var isSymptom = false

    /// What `FabricReport.state` needs to know about its size.
    package var magnitude: Double? { evidence.first { $0.name == "lossPercent" || $0.name == "utilization" }?.value }

    /// - Parameter variant: distinguishes problems of one kind at one location.
    init(
        _ kind: Kind, _ severity: Severity, at location: Location, variant: String? = nil, start: Int64, _ summary: String,
        evidence: KeyValuePairs<String, Double> = [:]
    ) {
        id = [kind.rawValue, location.agent?.description, location.ifIndex?.description, variant].compactMap { $0 }.joined(separator: ":")
        self.kind = kind
        self.severity = severity
        self.location = location
        self.start = start
        self.summary = summary
        self.evidence = evidence.filter(\.value.isFinite).map { Evidence(name: $0.key, value: $0.value) }
    }

    /// A cable's errors, loss and optics have one cause, and so have the signs of its congestion.
    /// - Parameter peers: by default `peer`.
    mutating func findSubjects(peers: [Location]? = nil) {
        subjects = ([location] + (peers ?? [peer].compactMap(\.self))).map(kind.isCongestion ? Subject.congestion : Subject.signal)
    }

    package var json: JSONValue {
        .members([
            "id": .string(id), "kind": .string(kind.rawValue), "severity": .string(severity.rawValue), "start": .time(start),
            "summary": .string(summary), "location": location.json, "peer": peer?.json, "link": link.map(JSONValue.string),
            "evidence": .object(evidence.reduce(into: JSONObject()) { $0.set($1.name, .number($1.value)) }),
        ])
    }
}

/// The subjects of problems.
enum Subject {
    static func device(_ agent: IPAddress) -> String { "switch \(agent)" }
    static func sampling(_ agent: IPAddress) -> String { "sampling \(agent)" }
    static func cabling(_ link: String) -> String { "cabling \(link)" }
    static func status(_ port: FabricProblem.Location) -> String { text("status", port) }
    static func signal(_ port: FabricProblem.Location) -> String { text("signal", port) }
    static func congestion(_ port: FabricProblem.Location) -> String { text("congestion", port) }

    private static func text(_ aspect: String, _ port: FabricProblem.Location) -> String {
        "\(aspect) \(port.agent?.description ?? port.node) \(port.ifIndex ?? 0)"
    }
}

extension FabricProblem.Location {
    package var json: JSONValue {
        .members([
            "node": .string(node), "agent": agent.map { .string($0.description) }, "port": port.map(JSONValue.string),
            "ifindex": ifIndex.map { .string(String($0)) },
        ])
    }
}

extension [FabricProblem] {
    /// The most severe first, then by kind, then the newest first.
    var ranked: [FabricProblem] {
        let kinds = map { FabricProblem.Kind.allCases.firstIndex(of: $0.kind) ?? 0 }
        return indices.ordered { a, b in
            (self[b].severity, kinds[a], self[b].start, self[a].id) < (self[a].severity, kinds[b], self[a].start, self[b].id)
        }.map { self[$0] }
    }
}
