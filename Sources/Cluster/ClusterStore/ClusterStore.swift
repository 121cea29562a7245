// The data that coordinators share and that outlives them: the shard map, definitions, and the leader's name. These are
// small values, and the protocol is simple enough for a file, etcd and the Kubernetes API alike.

/// Small values, changed by compare-and-swap, watched, and an election. `DocumentWriter` stores what is too large for one value.
package protocol ClusterStore: Sendable {
    /// How messages name it.
    var title: String { get }

    /// A value of up to this size can be written even if it is incompressible.
    var valueBytesMax: Int { get }

    /// For encrypting secrets; nil if only Weir and its operators can read the store.
    var keyring: Keyring? { get }

    /// Whether compressing a value before writing it would save nothing.
    var compressesValues: Bool { get }

    /// Whether `.damaged` from a read describes the stored value. Otherwise the fault is in the response.
    var validatesValues: Bool { get }

    /// The value of a key; nil when the key does not exist.
    func read(_ key: String) async throws(StoreFault) -> StoredValue?

    /// Writes if the key is still at `expected` (nil: does not exist yet) and returns the new revision. Throws
    /// `.conflict` when it is not. After `.timeout` and `.unreachable` the value may have been written or not: read it.
    func write(_ key: String, _ value: [UInt8], expecting expected: Revision?) async throws(StoreFault) -> Revision

    /// Deletes a key whatever its revision; it need not exist.
    func delete(_ key: String) async throws(StoreFault)

    /// The keys that begin with a prefix, in no particular order.
    func keys(withPrefix prefix: String) async throws(StoreFault) -> [String]

    /// nil when the store does not report it.
    func usage() async throws(StoreFault) -> StoreUsage?

    /// Frees the space of replaced and deleted values.
    func compact() async throws(StoreFault) -> CompactionResult

    /// The current value and each later one. Intermediate values may be skipped, the last one never. Reconnects automatically;
    /// ends only with the consumer's task.
    func watch(_ key: String) -> AsyncStream<StoreUpdate>

    /// Takes part in the election until the consumer's task ends, then resigns at once. Yields every change; a slow consumer
    /// gets only the latest, so that it never acts on an outdated one. `lease` is over before another candidate can lead, even
    /// when this process was suspended and has not read the change yet.
    func campaign(_ candidate: Candidate, lease: LeaderLease) -> AsyncStream<Leadership>

    /// Closes the connections after the campaign has resigned. Call it after the last watch and campaign have ended.
    func close() async
}

extension ClusterStore {
    package var title: String { "the cluster store" }
    package var keyring: Keyring? { nil }
    package var compressesValues: Bool { false }
    package var validatesValues: Bool { true }
    package func usage() async throws(StoreFault) -> StoreUsage? { nil }
    package func compact() async throws(StoreFault) -> CompactionResult { .unnecessary }
    package func close() async {}
}

package struct StoredValue: Hashable, Sendable {
    package let bytes: [UInt8]
    package let revision: Revision

    package init(bytes: [UInt8], revision: Revision) {
        self.bytes = bytes
        self.revision = revision
    }
}

/// Identifies a value of a key. Revisions can only be compared for equality, and only for the same key and store.
package struct Revision: Hashable, Sendable, CustomStringConvertible {
    let text: String

    init(_ text: String) { self.text = text }

    package var description: String { text }
}

package enum StoreUpdate: Hashable, Sendable {
    /// nil when the key does not exist.
    case value(StoredValue?)
    /// The store cannot be reached. Reported once; the next value shows that it is back.
    case unavailable(StoreFault)
}

package struct Candidate: Hashable, Sendable {
    package let name: String
    /// Address at which other nodes of the cluster reach it, HOST:PORT.
    package let address: String

    package init(name: String, address: String) {
        self.name = name
        self.address = address
    }
}

/// The term increases with every change of leader, which identifies outdated writes of earlier leaders.
package enum Leadership: Hashable, Sendable {
    /// This candidate leads, and nobody else does until a later update.
    case leading(term: Int64)
    /// Another candidate leads; nil when its name is not known at the moment.
    case following(leader: Candidate?, term: Int64)
    /// The store does not answer. A candidate that led until now no longer does, and gets this before another one can lead.
    case unknown(StoreFault)
}

/// The keys that all stores take: they become names of files and of Kubernetes objects.
enum StoreKey {
    static let bytesMax = 64

    static func check(_ key: String) throws(StoreFault) {
        let isName = key.utf8.allSatisfy { byte in
            (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte) || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
                || byte == UInt8(ascii: "-")
        }
        guard isName, (1...bytesMax).contains(key.utf8.count), !key.hasPrefix("-"), !key.hasSuffix("-") else {
            throw StoreFault(
                .rejected, "invalid key \(shown(key)): use 1 to \(bytesMax) lowercase letters, digits and inner hyphens")
        }
    }
}
