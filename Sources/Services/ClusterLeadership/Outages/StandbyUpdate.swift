// What a leader sends to a standby that cannot read the store.

internal import Membership
internal import Wire

struct StandbyUpdate: Sendable {
    /// Updates down. The response to each is whether the standby promises not to lead for `Mandate.abstentionTime`.
    static let path = "/weir/standby"
    /// Updates follow each change of the mitigations, and at this interval.
    static let interval = Duration.milliseconds(500)

    /// nil if it is unchanged.
    var map: ShardMap?
    /// The document of a `MitigationSet`; empty if it is unchanged.
    var mitigations: [UInt8] = []
    /// Whether the leader has mitigations that the store lacks, or may get some.
    var isProvisional = false
    /// See `DefinitionService.pendingStop`.
    var pendingStop: UInt64?
}

extension StandbyUpdate: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(map)
        writer.write(bytes: mitigations)
        writer.write(isProvisional)
        writer.write(pendingStop)
    }

    init(from reader: inout WireReader) throws(WireError) {
        map = try reader.value()
        mitigations = try reader.byteArray()
        isProvisional = try reader.value()
        pendingStop = try reader.value()
    }
}
