// All metrics that the engine knows: the compiled structure tables, indexed by record layout and by metric name.

internal import Bytes
public import SFlow

@usableFromInline package struct Catalogue: Sendable {
    /// Compiled once; all shards share it.
    package static let standard = Catalogue(
        InterfaceStructures.all + HostStructures.all + GuestStructures.all)

    /// Sorted by layout, so that the structures of one record stand together.
    package let structures: [CompiledStructure]
    /// Structures of each layout, by the layout's index.
    @usableFromInline let structuresOfLayout: [Range<UInt8>]
    /// Alternative names: the requested name → the metric's name.
    private var aliases: [String: String] = [
        "nvml_gputime": "nvml_gpu_time", "nvml_memtime": "nvml_mem_time", "vir_nvml_gpu_time": "vir_nvml_gputime",
    ]
    private let columnsByName: [String: [ColumnReference]]
    /// For each column of each structure: the columns that are preferred to it, as they carry the same metric.
    private let preferred: [[[ColumnReference]]]
    /// Prefix and suffix of metric names that contain an instance number.
    private let instanceNames: [(prefix: String, suffix: String, column: ColumnReference)]

    /// The column that holds a metric.
    package struct ColumnReference: Hashable, Sendable, BitwiseCopyable {
        package let structure: StructureID
        package let column: Int
        /// 0 for structures without instances.
        package var instance: UInt32

        package init(structure: StructureID, column: Int, instance: UInt32) {
            self.structure = structure
            self.column = column
            self.instance = instance
        }
    }

    init(_ rules: [CounterStructure]) {
        let sorted = rules.map { ($0.layoutID.index, CompiledStructure.compile($0)) }.enumerated()
            .ordered { ($0.element.0, $0.offset) < ($1.element.0, $1.offset) }.map(\.element)
        structures = sorted.map(\.1)
        structuresOfLayout = CounterLayouts.all.indices.map { layout in
            let first = sorted.firstIndex { Int($0.0) >= layout } ?? sorted.count
            let end = sorted.firstIndex { Int($0.0) > layout } ?? sorted.count
            return UInt8(first)..<UInt8(end)
        }
        var byName: [String: [ColumnReference]] = [:]
        var instances: [(prefix: String, suffix: String, column: ColumnReference)] = []
        for (index, structure) in structures.enumerated() {
            for (place, column) in structure.columns.enumerated() {
                let reference = ColumnReference(structure: StructureID(index: UInt8(index)), column: place, instance: 0)
                if let suffix = column.suffix {
                    instances.append((column.prefix, suffix, reference))
                } else {
                    byName[column.prefix, default: []].append(reference)
                }
            }
        }
        columnsByName = byName
        var preferred = structures.map { Array(repeating: [ColumnReference](), count: $0.columns.count) }
        for places in byName.values {
            for (index, place) in places.enumerated().dropFirst() {
                preferred[Int(place.structure.index)][place.column] = Array(places[..<index])
            }
        }
        self.preferred = preferred
        instanceNames = instances
    }

    /// A copy with further alternative names.
    package func adding(aliases more: [String: String]) -> Catalogue {
        var catalogue = self
        catalogue.aliases.merge(more) { _, new in new }
        return catalogue
    }

    /// The metric's own name for an alternative one.
    func canonicalName(_ name: String) -> String { aliases[name] ?? name }

    /// The structures that a record of this layout fills on a data source of this class.
    @inlinable package func structures(of layout: CounterLayoutID) -> Range<UInt8> { structuresOfLayout[Int(layout.index)] }

    /// The columns that may hold a metric, the preferred one first; empty for a name that no structure has, such as a custom
    /// metric's.
    package func columns(named name: String) -> [ColumnReference] {
        if let columns = columnsByName[name] { return columns }
        return instanceNames.compactMap { prefix, suffix, column in
            guard name.hasPrefix(prefix), name.hasSuffix(suffix), name.count > prefix.count + suffix.count else { return nil }
            let digits = name.dropFirst(prefix.count).dropLast(suffix.count)
            guard let number = UInt32(digits), String(number) == digits else { return nil }
            var column = column
            column.instance = number
            return column
        }
    }

    package func storage(of reference: ColumnReference) -> CompiledStructure.Column.Storage {
        structures[Int(reference.structure.index)].columns[reference.column].storage
    }

    /// Columns that are preferred to this one for the same metric.
    package func preferredColumns(to reference: ColumnReference) -> [ColumnReference] {
        preferred[Int(reference.structure.index)][reference.column]
    }

    package func name(of reference: ColumnReference) -> String {
        structures[Int(reference.structure.index)].columns[reference.column].name(instance: reference.instance)
    }

    /// Every metric name without an instance number, sorted.
    package var names: [String] { columnsByName.keys.ordered() }
}
