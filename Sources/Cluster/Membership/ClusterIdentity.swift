// What a node knows of the cluster that it belongs to. An address proves nothing, because addresses are reused, and
// the ID alone does not either, because a copy of the store has it too.

package import Wire

/// The random number that a cluster draws once, and records in its store and in each worker's history directory.
package struct ClusterID: Hashable, Sendable, CustomStringConvertible {
    private let number: UInt64
    private static let digitCount = 16

    private init(number: UInt64) { self.number = number }

    /// Reads 16 hexadecimal digits.
    package init?(_ text: some StringProtocol) {
        guard let number = UInt64(text, radix: 16) else { return nil }
        self.init(number: number)
        guard description == text.lowercased() else { return nil }
    }

    package static func random() -> ClusterID { ClusterID(number: .random(in: 0 ... .max)) }

    package var description: String {
        let digits = String(number, radix: 16)
        return String(repeating: "0", count: Self.digitCount - digits.count) + digits
    }
}

package struct ClusterIdentity: Hashable, Sendable {
    /// nil in a new cluster until its first workers have joined, and in a new node until it has joined.
    package var id: ClusterID?
    /// nil in a member that has no `cluster.name`, until it has joined.
    package var name: String?
    /// The random tokens of the latest leader terms, oldest first. They are never stored, so a copy has none of them.
    package private(set) var tokens: [UInt64] = []

    /// A node that is cut off from the leaders can still reach the workers for this many terms.
    package static let tokensMax = 16

    package init(id: ClusterID? = nil, name: String? = nil) {
        self.id = id
        self.name = name
    }

    /// Whether both are known to be different clusters.
    package func differs(from other: ClusterIdentity) -> Bool {
        if let id, let otherID = other.id, id != otherID { return true }
        if let name, let otherName = other.name, name != otherName { return true }
        return false
    }

    /// Whether both nodes have been admitted by the same leader, now or in a recent term.
    package func sharesLeader(with other: ClusterIdentity) -> Bool { tokens.contains(where: other.tokens.contains) }

    package mutating func beginTerm() { add([.random(in: 1 ... .max)]) }

    /// Adopts the identity of the leader that has admitted this node.
    package mutating func follow(_ leader: ClusterIdentity) {
        id = id ?? leader.id
        name = name ?? leader.name
        add(leader.tokens)
    }

    /// Like `follow`, for a member. If the leader knows none of its tokens, it stops serving those who know only these.
    package mutating func join(_ leader: ClusterIdentity) {
        if !sharesLeader(with: leader) { tokens = [] }
        follow(leader)
    }

    private mutating func add(_ new: [UInt64]) {
        let older = tokens.filter { !new.contains($0) }
        tokens = (older + new).suffix(Self.tokensMax)
    }
}

extension ClusterID: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(number) }
    package init(from reader: inout WireReader) throws(WireError) { self.init(number: try reader.value()) }
}

extension ClusterIdentity: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(id)
        writer.write(name)
        writer.write(tokens)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        id = try reader.value()
        name = try reader.value()
        tokens = try reader.value()
        guard tokens.count <= Self.tokensMax, name?.utf8.count ?? 0 <= ClusterLimits.nameBytesMax else {
            throw reader.fault(.badValue)
        }
    }
}
