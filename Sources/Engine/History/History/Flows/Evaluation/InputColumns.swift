// Reads the inputs of terms from parts, as numbers that are equal only where the inputs are.

internal import FlowLanguage
internal import SFlow
internal import Vectors
internal import Workloads

extension TermInput {
    /// Whether its numbers mean something else in each part.
    var isLocalToPart: Bool { self == .template || self == .header || self == .records }

    var dependsOnlyOnHeader: Bool { if case .field = self { true } else { self == .template || self == .header } }
}

extension FlowTerm {
    /// Whether it can be evaluated for headers instead of samples. A header may belong to a sample that the query does
    /// not read, whose result must then not be reused for other headers.
    var dependsOnlyOnHeader: Bool {
        inputs.allSatisfy(\.dependsOnlyOnHeader) && (readsOnlyFields || inputs.contains(where: \.isLocalToPart))
    }
}

struct InputColumns {
    let codes: ValueCodes
    /// nil unless workloads change during the scan.
    let periods: OwnershipPeriods?

    /// The number of columns depends only on the input.
    func columns(of input: TermInput, _ rows: PartRows) throws -> [Vector] {
        let stored = rows.part.stored
        let datagrams = rows.part.datagrams
        switch input {
        case .field(let fields): return [try values(of: fields, rows)]
        case .template: return [try rows.headerColumn(.template), try rows.headerColumn(.shape)]
        case .header: return [try rows.headers() ?? Vector(indicesBelow: rows.count)]
        case .records: return [try rows.column(.records), try rows.column(.kind)]
        case .frameLength: return [try rows.column(.frameLength)]
        case .stripped: return [try rows.column(.stripped)]
        case .packetSequence: return [try rows.column(.packetSequence)]
        case .input: return [try rows.column(.input)]
        case .output: return [try rows.column(.output)]
        case .kind: return [stored.kinds.map(code).gathered(try rows.column(.kind))]
        case .dataSource: return [try stored.mapSources(of: rows.numbers, \.sourceIndex)]
        case .direction: return [try stored.mapSources(of: rows.numbers) { Self.code(of: $0.flowSample.direction) }]
        case .agent:
            let agents = datagrams.agentIndices.gathered(rows.datagrams)
            var number: UInt32 = 0
            let numbers = Vector(count: agents.count) {
                if $0 == 0 || agents[$0] != agents[$0 - 1] {
                    number = datagrams.details(ofAgent: Int(agents[$0])).number
                }
                return number
            }
            return [numbers]
        case .workloads:
            guard let periods else { return [Vector(zeros: rows.count)] }
            return [datagrams.arrivals.map { UInt32(periods.number(at: $0)) }.gathered(rows.datagrams)]
        }
    }

    /// The ``ValueCodes`` of the first of these fields that each row has.
    func values(of fields: [PacketField], _ rows: PartRows) throws -> Vector {
        let columnOfShape = columnOfShape(fields, in: rows.part.stored)
        let distinct = Set(columnOfShape)
        if distinct.count == 1, let only = columnOfShape[0] { return try values(of: only, rows) }
        var result: Vector?
        for case let column? in distinct {
            let masks = columnOfShape.map { $0 == column ? UInt32.max : 0 }.clampedLookUp(try rows.headerColumn(.shape))
            let values = try values(of: column, rows)
            result = result.map { values.choosing(or: $0, by: masks) } ?? values.combined(with: masks) { $0 & $1 }
        }
        return result ?? Vector(repeating: ValueCodes.absent, count: rows.count)
    }

    /// The positions of the rows that have any of these fields; nil for all.
    func positions(withAnyOf fields: [PacketField], _ rows: PartRows) throws -> Vector? {
        let hasField = columnOfShape(fields, in: rows.part.stored).map { $0 != nil }
        return hasField.contains(false) ? try rows.headerColumn(.shape).indices(selecting: hasField) : nil
    }

    /// The positions of the rows in which the address may have a wanted suffix.
    /// - Parameter isWanted: for each 16-bit number.
    func candidates(_ fields: [PacketField], endingWith isWanted: [Bool], _ rows: PartRows) throws -> Vector {
        let columns = Set(columnOfShape(fields, in: rows.part.stored).compactMap(\.self))
        let found = try columns.map { column in
            try rows.headerColumn(.field(column)).indices(selecting: isWanted)
        }
        return rows.union(of: found)
    }

    private func columnOfShape(_ fields: [PacketField], in part: SamplePart) -> [FieldColumn?] {
        part.shapes.map { fields.compactMap($0.column).first }
    }

    private func values(of column: FieldColumn, _ rows: PartRows) throws -> Vector {
        let values = try rows.headerColumn(.field(column))
        guard column.attribute.isAddress else { return codes.codes(ofNumbers: values) }
        return codes.codes(
            ofAddresses: try rows.part.stored.prefixes(of: column), numbers: try rows.headerColumn(.prefix(column)),
            suffixes: values)
    }

    /// Its bytes are longer than any address or number, so they are stored like a text.
    private func code(of kind: SampleKind) -> UInt32 {
        let words = kind.words
        // Any bytes are valid values.
        return codes.code(of: unsafe words.span.bytes)
    }

    private static func code(of direction: Direction) -> UInt32 {
        switch direction {
        case .unknown: 0
        case .ingress: 1
        case .egress: 2
        }
    }
}
