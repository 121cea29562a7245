// The stored form of counting rules. Release 0.4 stored a text without tagged fields, which is still read.

internal import Bytes
internal import JSON
internal import NetworkModel
internal import PacketCounting
internal import Wire

extension CountingPeriod {
    private static let member = "tagged", lagAwareMember = "lagAware"

    /// False up to release 0.5, whose inference took a LAG and its members for different ports.
    static func isLAGAware(record: JSONValue) -> Bool { record.object?[lagAwareMember] != nil }

    /// nil if it is damaged.
    init?(record: JSONValue) {
        let tagged = record.object?[Self.member]
        guard case .string(let text) = tagged ?? record, let bytes = Base64.bytes(text) else { return nil }
        try? self.init(wireBytes: bytes, tagged == nil ? .positional : .tagged)
    }

    var record: JSONValue {
        .members([Self.member: .string(Base64.text(encoded(.tagged))), Self.lagAwareMember: .bool(true)])
    }
}
