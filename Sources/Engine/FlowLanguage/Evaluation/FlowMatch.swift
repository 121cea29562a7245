// The result of an evaluation, with its working memory. Each executor reuses one for all samples.

internal import Bytes

/// A sample's number for one value of a definition.
package struct FlowOperand: Hashable, Sendable, BitwiseCopyable {
    /// The number before scaling; unused for `count:`.
    package var number: Double
    /// For `count:`, a hash of the operand's value: equal values have equal hashes. 0 for other functions.
    package var hash: UInt64
    /// Seed of these hashes. It is not secret: the number of distinct values is estimated from the hashes, and the estimate
    /// must be the same in every process. Hashes of keys, which determine places in tables, have a secret seed.
    static let hashSeed: UInt64 = 0
    /// False if the sample has no such value. Only further values can be absent.
    package var isPresent: Bool

    static var absent: FlowOperand { FlowOperand(number: 0, hash: 0, isPresent: false) }
}

/// The beginning and the hash of a packed key: sufficient for keys of up to sixteen bytes.
package struct FlowKeyHead: Sendable, BitwiseCopyable {
    /// The hash, seeded by the environment.
    package let hash: UInt64
    /// The first eight bytes and the next eight, each with the first byte highest, filled with zeros.
    package let start: UInt64, next: UInt64
    /// Length of the whole key.
    package internal(set) var byteCount: Int

    @inline(__always)
    package init(hash: UInt64, start: UInt64, next: UInt64, byteCount: Int) {
        self.hash = hash
        self.start = start
        self.next = next
        self.byteCount = byteCount
    }
}

/// The key and the values that a sample has for a definition.
package final class FlowMatch {
    var key = FixedBytes(capacity: FlowLimits.packedKeyBytes)
    var scratch = Scratch()
    package internal(set) var head = FlowKeyHead(hash: 0, start: 0, next: 0, byteCount: 0)
    package internal(set) var value = FlowOperand.absent
    /// Results for the definition's `values`; only the first ``valueCount`` are valid.
    package internal(set) var values: [FlowOperand]
    package internal(set) var valueCount = 0
    /// Number of packets or transactions that the sample represents: rates use `value.number` times this.
    package internal(set) var scale: UInt32 = 1

    package init() {
        values = Array(repeating: .absent, count: FlowLimits.values)
    }

    /// A hash of the key, seeded by the environment.
    package var hash: UInt64 { head.hash }

    /// Length of the packed key; 0 for a definition without keys.
    package var keyByteCount: Int { key.count }

    /// Calls `body` with the packed key.
    package func withKey<Result>(_ body: (RawSpan) -> Result) -> Result { key.withBytes(body) }

    /// A copy of the packed key.
    package var keyBytes: [UInt8] { (0..<key.count).map { key[$0] } }
}

/// Working memory of an evaluation.
struct Scratch: ~Copyable {
    /// Texts that expressions create.
    var text = FixedBytes(capacity: FlowLimits.scratchBytes)
    /// A key component to be looked up.
    var probe = FixedBytes(capacity: FlowLimits.packedKeyBytes + 64)
    var otherProbe = FixedBytes(capacity: FlowLimits.packedKeyBytes + 64)
    var patterns = PatternScratch()
    /// Selects one of several labels that an address or a value may have; for keys it is the first.
    var choice = LabelChoice()
}
