// A structure's table compiled for speed: wire offsets and column numbers in flat arrays, so that processing a record never
// looks at a name.

internal import SFlow

/// A structure, given by its index in the catalogue.
package struct StructureID: Hashable, Comparable, Sendable, BitwiseCopyable {
    package let index: UInt8

    package init(index: UInt8) {
        self.index = index
    }

    package static func < (a: StructureID, b: StructureID) -> Bool { a.index < b.index }
}

/// The encoding of a number on the wire.
package enum WireNumber: UInt8, Sendable, BitwiseCopyable {
    /// `signed32OrLowest` has a value for "unknown"; in `vlan` numbers above the valid range mean it.
    case unsigned32, signed32, signed32OrLowest, vlan, percent, float32, unsigned64, mac, bytes4
}

/// The compiled table of one structure. Immutable and shared by all shards.
package final class CompiledStructure: Sendable {
    package let rule: CounterStructure
    let layout: RecordLayout
    /// The wire fields that the columns are read from: the record's own, or those of one element of its list.
    let fields: [Field]
    /// Whether field offsets must be computed for each record, because texts or lists precede the fields.
    package let needsLocating: Bool
    /// Whether the record is one string, as the name of a port is, which comes with most counter samples.
    let isOneString: Bool
    package let numberSteps: [NumberStep]
    package let textSteps: [TextStep]
    package let formulas: [CompiledFormula]
    package let columns: [Column]
    /// Sizes of a row: numbers, texts, and 32-bit words for the last values of counters.
    package let numberCount: Int, textCount: Int, counterWordCount: Int
    /// The number column that holds `ifspeed`, when the structure has one.
    package let speedNumber: Int?

    /// A number read from the record.
    package struct NumberStep: Sendable, BitwiseCopyable {
        package enum Origin: Sendable, BitwiseCopyable { case gauge, counter32, counter64, bit, mac, byte }
        package let origin: Origin
        package let wire: WireNumber
        /// Offset of the field from the start of the record, or of the element for instances; nil behind a part of variable
        /// size.
        package let offset: Int?
        /// The index of the field in the layout.
        package let field: Int
        package let number: UInt16
        /// For counters: the index of the first word of the last value.
        package let counterWord: UInt16
        /// For bits and bytes: the index within the field.
        package let position: UInt8
        package let plausibility: ColumnRule.Plausibility
        package let scale: Double
    }

    /// A text read from the record, or part of another text.
    package struct TextStep: Sendable {
        package enum Origin: Sendable {
            case string(field: Int), uuid(field: Int), hexadecimal(field: Int), part(of: Int, VirtualNames.Part)
        }
        package let origin: Origin
        package let text: Int
    }

    package struct CompiledFormula: Sendable {
        package let result: Int
        package let constant: Double, scale: Double
        package let plus: [Int], minus: [Int], over: [Int]
        package let unknownIsZero: Bool
    }

    /// A metric as queries see it.
    package struct Column: Sendable {
        package enum Storage: Sendable {
            case number(Int)
            case code(Int, names: [UInt32: String])
            case mac(Int)
            case text(Int)
        }
        /// Name before and after the instance's number; `suffix` is nil when there are no instances.
        package let prefix: String, suffix: String?
        package let storage: Storage

        package func name(instance: UInt32) -> String { suffix.map { "\(prefix)\(instance)\($0)" } ?? prefix }
    }

    init(
        rule: CounterStructure, fields: [Field], numberSteps: [NumberStep], textSteps: [TextStep],
        formulas: [CompiledFormula], columns: [Column], numberCount: Int, textCount: Int, counterWordCount: Int,
        speedNumber: Int?
    ) {
        self.rule = rule
        layout = rule.layout
        self.fields = fields
        self.numberSteps = numberSteps
        self.textSteps = textSteps
        self.formulas = formulas
        self.columns = columns
        self.numberCount = numberCount
        self.textCount = textCount
        self.counterWordCount = counterWordCount
        self.speedNumber = speedNumber
        if case .string? = layout.fields.first?.type {
            isOneString = layout.fields.count == 1 && layout.alternatives.isEmpty
        } else {
            isOneString = false
        }
        needsLocating = !textSteps.isEmpty || numberSteps.contains { $0.offset == nil }
    }
}
