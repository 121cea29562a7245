// The compiled form of a definition: flat arrays of small plain instructions. Evaluating a sample only iterates over them,
// without trees, closures or existentials for plain keys.

package import SFlow

/// One instruction of an expression. Its operands are other instructions, given by their indices.
struct Op: BitwiseCopyable {
    enum Code: UInt8, BitwiseCopyable {
        case key, microSIDs
        case group, map, country, autonomousSystem, oui, host, dns
        case prefix, suffix, first, mask, bits, null, or, equal, range, conditional, concatenation, uri
        case link, interfaceName, node, workload, hostAddress, label, vlanHost
        /// Parts of an ``EndKey``: whether an address is a switch's tunnel endpoint, the rank of a port, and the port
        /// with the lower of two ranks.
        case switchEndpoint, sourceRank, destinationRank, service
    }

    var code: Code
    /// For keys: which header or record of its kind, from 0.
    var occurrence: UInt8 = 0
    /// Variant of the function: see ``Compiler``.
    var mode: UInt8 = 0
    /// The mode of an `ifname:` that prefers a port's own name to its assigned one.
    static let ownNameMode: UInt8 = 1
    var origin: KeyOrigin = .unknown
    /// The operands: `operandCount` indices in ``Program/operands``, starting at `firstOperand`.
    var firstOperand: Int32 = 0
    var operandCount: Int32 = 0
    /// Index in a table: names, literals, groups, maps or value indexes.
    var table: Int32 = 0
    var tableCount: Int32 = 0
    /// The instruction to try next if a key is absent; -1 for none.
    var next: Int32 = -1
    /// For an ``EndKey``: the index of its name, because a custom flow may have such a field. Otherwise -1.
    var customField: Int32 = -1
    /// A number of the function: see ``Compiler``. For `first` of the stack: its words as a set of layers.
    var number: UInt64 = 0
    var secondNumber: UInt64 = 0
}

/// One comparison of a filter, and the tests that follow it.
struct Test: BitwiseCopyable {
    enum Code: UInt8, BitwiseCopyable {
        /// The value is absent.
        case isNull
        /// The value equals the number `constant`.
        case isNumber
        /// The value is in the index `table`, or absent if `includesNull`.
        case isOneOf
        /// One of `tableCount` patterns from `table` on matches the value's text.
        case matches
    }

    /// Results of a filter, used instead of the index of a next test.
    static let accept: Int32 = -1
    static let reject: Int32 = -2

    var code: Code
    var includesNull = false
    var expression: Int32
    var table: Int32 = 0
    var tableCount: Int32 = 0
    var constant: UInt64 = 0
    var onTrue: Int32
    var onFalse: Int32
}

/// The aggregation of a flow's values over time.
package enum ValueFunction: Hashable, Sendable, BitwiseCopyable {
    /// Sum per second, scaled by the sampling rate.
    case rate
    /// Mean over the samples of a flow.
    case avg
    /// Number of distinct values.
    case count
    case min, max
    /// The most recent value.
    case last
    case percentile(Percentile)

    /// The functions without a parameter. Their indices identify them between nodes.
    package static let simple: [ValueFunction] = [.rate, .avg, .count, .min, .max, .last]

    package var isPercentile: Bool { if case .percentile = self { true } else { false } }
    /// Unlike `==`, certain to be one comparison.
    @inline(__always) var isCount: Bool { if case .count = self { true } else { false } }
}

/// One value of a definition.
struct ValueProgram {
    var function: ValueFunction
    var expression: Int32
    /// 8 for `bps`, otherwise 1.
    var factor: Double
}

/// A label that the filter expects of a group or map. Whether there is one of that name is known only with the tables.
package struct ComparedLabel: Hashable, Sendable {
    /// Names of the groups, or of one map.
    package let tables: [String]
    package let isOfMap: Bool
    package let label: String
}

struct Program {
    var ops: [Op] = []
    var operands: [Int32] = []
    var keys: [Int32] = []
    /// The definition's value, followed by its `values`.
    var values: [ValueProgram] = []
    var tests: [Test] = []
    /// Index of the filter's first test.
    var filterEntry = Test.accept
    /// By instruction and by test: equal for those that were written alike, in any definition.
    var signatures: [[UInt8]] = [], testSignatures: [[UInt8]] = []

    /// By the instruction that gives their value.
    var endKeys: [Int32: EndKey] = [:]
    var traits = TrafficTraits()
    var mentions: [KeyMention] = []

    var names: [String] = []
    var literals: [[UInt8]] = []
    var indexes: [ValueIndex] = []
    var patterns: [Pattern] = []
    /// Names of groups and maps; the environment has their contents.
    var groupNames: [String] = []
    var mapNames: [String] = []

    /// Probable mistakes in the definition.
    var warnings: [FlowWarning] = []
    var comparedLabels: [ComparedLabel] = []

    var needsHeader = false
    /// Layouts of the records that the program reads, by index.
    var layouts: Set<UInt8> = []
}

/// The data that a definition needs, so that the caller can skip the rest.
package struct FlowRequirements: Hashable, Sendable {
    /// Whether the sampled packet must be dissected.
    package let needsHeader: Bool
    /// Flow records that are read, apart from the sampled header.
    package let records: [Tag]
}
