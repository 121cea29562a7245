// What protection must remember across restarts and failovers besides its rules: operators' decisions and tunnels.
//
// It is stored inside the baseline's document, in the form of a group with one hour.

internal import Bytes
internal import JSON
package import Protection

package struct ProtectionState: Hashable, Sendable {
    /// Names of the attacks that an operator has chosen not to mitigate.
    package var ignoredAttacks: Set<String> = []
    package var tunnels: EstablishedTunnels = [:]
    /// Digest of the protection settings in the `--define` file that was last applied.
    package var defineDigest: String?

    /// Whether the mode `watch` comes from an emergency stop. Setting another mode ends it.
    var isStopped = false

    /// In place of a group's name.
    static let member = "weir:state"

    package init() {}

    init(baseline json: JSONValue) {
        let object = json.object?[ProtectionState.member]?.object?["0"]?.object
        if case .array(let names)? = object?["ignoredAttacks"] {
            for case .string(let name) in names { ignoredAttacks.insert(name) }
        }
        if case .string(let digest)? = object?["defineDigest"] { defineDigest = digest }
        tunnels = Tunnel.established(in: object?["tunnels"])
        isStopped = object?["emergencyStop"] == .bool(true)
    }

    func added(toBaseline json: JSONValue) -> JSONValue {
        guard self != ProtectionState(), var groups = json.object else { return json }
        var state = JSONObject()
        var hours = JSONObject()
        state.set("ignoredAttacks", .array(ignoredAttacks.ordered().map(JSONValue.string)))
        if let defineDigest { state.set("defineDigest", .string(defineDigest)) }
        if isStopped { state.set("emergencyStop", .bool(true)) }
        if !tunnels.isEmpty { state.set("tunnels", Tunnel.json(of: tunnels)) }
        hours.set("0", .object(state))
        groups.set(ProtectionState.member, .object(hours))
        return .object(groups)
    }
}

extension DefinitionSet {
    package var isEmergencyStopActive: Bool { protectionState.isStopped && !protection.mayMitigate }

    /// Applies a `--define` file. Its protection settings are applied only if they differ from those of the previous
    /// start: otherwise a restart or a failover would undo later changes. An emergency stop stays active in any case.
    package func applying(defineFile document: DefinitionDocument, reservedMetricNames: Set<String>)
        throws(DefinitionError)
        -> DefinitionSet
    {
        guard let settings = document.entries.first(where: { $0.kind == .protection })?.body else {
            return try applying(document, reservedMetricNames: reservedMetricNames)
        }
        // FNV-1a
        let hash = settings.bytes(indent: 0).reduce(0xCBF2_9CE4_8422_2325 as UInt64) {
            ($0 ^ UInt64($1)) &* 0x100_0000_01B3
        }
        let digest = String(hash, radix: 16)
        var document = document
        if protectionState.defineDigest == digest { document.entries.removeAll { $0.kind == .protection } }
        var set = try applying(document, reservedMetricNames: reservedMetricNames)
        if isEmergencyStopActive { try set.apply(.emergencyStop, reservedMetricNames: reservedMetricNames) }
        set.protectionState.defineDigest = digest
        if set != self { set.continueVersions(after: version + 1, topology: 0) }
        return set
    }
}
