// Reads the documents that workers and followers get from the leader. Each has all definitions, and a large topology
// takes seconds to parse, so it is reused while it stays the same.

internal import Definitions
internal import NetworkTopology

struct ReceivedDefinitions {
    /// A set with only the last topology, and the hash of its text.
    private var last: (set: DefinitionSet, hash: Int)?

    /// - Parameter text: its topology may be just the version of the last one.
    mutating func read(_ text: [UInt8], reservedMetricNames: Set<String>) throws(DefinitionError) -> DefinitionSet {
        var text = text
        var set = DefinitionSet.empty
        let range = text.rangeOfValue(named: DefinitionKind.topology.member)
        var hash = range.map(text.hash(of:))
        if let range, let last, hash == last.hash || text[range].elementsEqual(String(last.set.topology.version).utf8) {
            (set, hash) = (last.set, last.hash)
            text = Array(text[..<range.lowerBound]) + Array("null".utf8) + text[range.upperBound...]
        }
        let document = try DefinitionDocument(text: text, sizeMax: text.count)
        if let refused = set.restore(document, reservedMetricNames: reservedMetricNames).first { throw refused }
        last = hash.map { (set.only(.topology), $0) }
        return set
    }
}

extension [UInt8] {
    fileprivate func hash(of range: Range<Int>) -> Int {
        var hasher = Hasher()
        unsafe self[range].withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        return hasher.finalize()
    }

    /// Of a member of the outermost object, in JSON as Weir writes it.
    fileprivate func rangeOfValue(named name: String) -> Range<Int>? {
        let prefix = Array(",\"\(name)\":".utf8)
        var start: Int?
        var depth = 0
        var index = 0
        while index < count {
            let endsMember = depth == 1 && (self[index] == UInt8(ascii: ",") || self[index] == UInt8(ascii: "}"))
            if endsMember, let start { return start..<index }
            if endsMember, self[index...].starts(with: prefix) { start = index + prefix.count }
            switch self[index] {
            case UInt8(ascii: "{"), UInt8(ascii: "["): depth += 1
            case UInt8(ascii: "}"), UInt8(ascii: "]"): depth -= 1
            case UInt8(ascii: "\""): index = closingQuote(after: index)
            default: break
            }
            index += 1
        }
        return nil
    }

    private func closingQuote(after opening: Int) -> Int {
        var index = opening + 1
        while index < count, self[index] != UInt8(ascii: "\"") { index += self[index] == UInt8(ascii: "\\") ? 2 : 1 }
        return index
    }
}
