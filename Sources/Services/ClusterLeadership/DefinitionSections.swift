// The stored document of a definition set, divided so that a change alters few of its parts: one section per kind, and
// large sections cut at positions that depend only on the nearby content.

internal import ClusterStore
internal import DataFiles
internal import Definitions
internal import JSON
internal import NetworkTopology

struct DefinitionSections: Sendable {
    /// Size limit of each category as JSON. Workers receive theirs in one message.
    static func bytesMax(of category: DefinitionCategory) -> Int { category == .analytics ? 127 << 20 : 63 << 20 }

    let set: DefinitionSet
    private let sections: [DefinitionKind: [DocumentPart]]

    /// Serializes only the kinds that differ from `previous`, so a mitigation costs the same beside millions of
    /// prefixes.
    /// - Parameter changed: kinds that are serialized in any case.
    init(_ set: DefinitionSet, changed: [DefinitionKind] = [], previous: DefinitionSections? = nil) {
        var sections: [DefinitionKind: [DocumentPart]] = [:]
        for kind in DefinitionKind.allCases {
            if let previous, !changed.contains(kind), set.isSame(as: previous.set, in: kind) {
                sections[kind] = previous.sections[kind]
                continue
            }
            let object = JSONValue.object(set.document(kinds: [kind]).object?.without("version") ?? JSONObject()).bytes(
                indent: 0)
            let members = object.dropFirst().dropLast()
            sections[kind] =
                members.isEmpty ? [] : contentDefinedChunks(of: [UInt8(ascii: ",")] + members).map(DocumentPart.init)
        }
        self.set = set
        self.sections = sections
    }

    /// Their concatenation is the definition document.
    var parts: [DocumentPart] { document(DefinitionKind.allCases.flatMap { sections[$0] ?? [] }) }

    /// The kinds that have secrets, in clear text.
    var secretParts: [DocumentPart] { StoredSecrets.kinds.flatMap { sections[$0] ?? [] } }

    /// The document with a first line of `StoredSecrets` in place of `secretParts`.
    func parts(after firstLine: [DocumentPart]) -> [DocumentPart] {
        firstLine
            + document(DefinitionKind.allCases.filter(\.secrets.isEmpty).flatMap { sections[$0] ?? [] }, opening: "")
    }

    var workerDocument: [UInt8] { text(of: parts(of: .analytics)) }

    /// The same for a worker that already has the topology.
    var documentWithTopologyVersion: [UInt8] {
        let kinds = DefinitionKind.allCases.filter { $0.category == .analytics && $0 != .topology }
        let version = DocumentPart(Array(",\"\(DefinitionKind.topology.member)\":\(set.topology.version)".utf8))
        return text(of: kinds.flatMap { sections[$0] ?? [] } + [version])
    }

    /// What ingest nodes receive. It has no version, so that it stays the same while other definitions change.
    var forwardingDocument: [UInt8] {
        Array("{".utf8) + parts(of: .forwarding).flatMap(\.bytes).dropFirst() + Array("}".utf8)
    }

    func byteCount(of category: DefinitionCategory) -> Int { parts(of: category).reduce(0) { $0 + $1.bytes.count } }

    func checkLimits() throws(StoreError) {
        for category in DefinitionCategory.allCases where byteCount(of: category) > Self.bytesMax(of: category) {
            throw StoreError(
                .tooLarge,
                "\(category.rawValue) would total \(byteCount(of: category)) bytes; the limit in a cluster is "
                    + "\(Self.bytesMax(of: category))")
        }
    }

    /// How much of the store's reserve the change from `previous` must leave free. Deletions may use half of it, so
    /// that users can make room.
    func reserveShare(after previous: DefinitionSections) -> Double {
        if parts(of: .analytics) != previous.parts(of: .analytics) {
            return byteCount(of: .analytics) < previous.byteCount(of: .analytics) ? 0.5 : 1
        }
        if byteCount(of: .forwarding) > previous.byteCount(of: .forwarding) { return 1 }
        return parts(of: .mitigations) == previous.parts(of: .mitigations) ? 0.5 : 0
    }

    func hasSameDefinitions(as other: DefinitionSections) -> Bool { sections == other.sections }

    private func text(of members: [DocumentPart]) -> [UInt8] {
        let parts = document(members)
        var text: [UInt8] = []
        text.reserveCapacity(parts.reduce(0) { $0 + $1.bytes.count })
        for part in parts { text += part.bytes }
        return text
    }

    private func document(_ members: [DocumentPart], opening: String = "{") -> [DocumentPart] {
        [DocumentPart(Array("\(opening)\"version\":\(set.version)".utf8))] + members + [
            DocumentPart([UInt8(ascii: "}")])
        ]
    }

    private func parts(of category: DefinitionCategory) -> [DocumentPart] {
        DefinitionKind.allCases.filter { $0.category == category }.flatMap { sections[$0] ?? [] }
    }
}

/// Cuts where a rolling hash of the last 64 bytes has 16 leading zero bits, so an insertion or deletion changes only
/// the chunks around it (Xia et al., "FastCDC", USENIX ATC 2016). Chunks have 128 KiB on average. Readers do not depend
/// on the positions.
func contentDefinedChunks(of bytes: [UInt8]) -> [[UInt8]] {
    let bytesMin = 64 << 10
    var chunks: [[UInt8]] = []
    var start = 0
    while start < bytes.count {
        let limit = min(bytes.count, start + DocumentPart.bytesMax)
        var end = min(limit, start + bytesMin)
        var hash: UInt64 = 0
        while end < limit {
            let mixed = (UInt64(bytes[end]) &+ 1) &* 0x9E37_79B9_7F4A_7C15
            hash = (hash &<< 1) &+ (mixed ^ (mixed &>> 29)) &* 0xBF58_476D_1CE4_E5B9
            end += 1
            if hash &>> 48 == 0 { break }
        }
        chunks.append(Array(bytes[start..<end]))
        start = end
    }
    return chunks
}
