// Something that is wrong in the fabric now.

package import Bytes
package import JSON

package struct FabricProblem: Hashable, Sendable {
    /// In the order in which problems of equal severity are ranked: likely causes before their symptoms.
    package enum Kind: String, CaseIterable, Sendable {
        case switchSilent = "switch_silent", linkDown = "link_down", linkFlapping = "link_flapping", silentLoss = "silent_loss"
        case opticalPower = "optical_power", errors, discards, pfcPause = "pfc_pause", saturation
        case ecmpImbalance = "ecmp_imbalance", lagImbalance = "lag_imbalance", miscabling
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
    }

    package struct Evidence: Hashable, Sendable {
        package let name: String
        package let value: Double
    }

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

    package var json: JSONValue {
        .members([
            "id": .string(id), "kind": .string(kind.rawValue), "severity": .string(severity.rawValue), "start": .time(start),
            "summary": .string(summary), "location": location.json, "peer": peer?.json, "link": link.map(JSONValue.string),
            "evidence": .object(evidence.reduce(into: JSONObject()) { $0.set($1.name, .number($1.value)) }),
        ])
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
