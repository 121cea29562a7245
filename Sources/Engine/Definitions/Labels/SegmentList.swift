// The members `vlans` and `vnis` of a label rule: IDs, and ranges such as `100-199`.

internal import Bytes
internal import JSON
internal import Labels

struct SegmentList {
    private let kind: NetworkSegment.Kind
    private let ranges: [ClosedRange<UInt32>]

    init(_ kind: NetworkSegment.Kind, in members: MemberReader) throws(DefinitionError) {
        self.kind = kind
        let member = Self.member(for: kind)
        ranges = try members.nameList(member).map { text throws(DefinitionError) in
            if let range = Self.range(text, within: kind.ids) { return range }
            let expected = "an ID from \(kind.ids.lowerBound) to \(kind.ids.upperBound), or a range such as 100-199"
            throw DefinitionError(.badValue, at: member, "expected \(expected), found \(shown(text))")
        }
        guard ranges.reduce(0, { $0 + $1.count }) <= LabelRule.itemsMax else {
            throw DefinitionError(.limitExceeded, at: member, "at most \(LabelRule.itemsMax) IDs are allowed")
        }
    }

    static func member(for kind: NetworkSegment.Kind) -> String { kind.rawValue + "s" }

    private static func range(_ text: String, within ids: ClosedRange<UInt32>) -> ClosedRange<UInt32>? {
        let bounds = text.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false).map { UInt32($0) }
        guard let first = bounds[0], let last = bounds[bounds.count - 1], first <= last else { return nil }
        return ids.contains(first) && ids.contains(last) ? first...last : nil
    }

    var segments: [NetworkSegment] { ranges.joined().compactMap { NetworkSegment(kind, $0) } }

    func add(to object: inout JSONObject) {
        guard !ranges.isEmpty else { return }
        let texts = ranges.map { $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound)-\($0.upperBound)" }
        object.set(Self.member(for: kind), .array(texts.map(JSONValue.string)))
    }
}
