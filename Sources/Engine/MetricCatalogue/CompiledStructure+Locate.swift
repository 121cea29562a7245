// Finds fields in records whose parts have variable sizes.

internal import Bytes
internal import SFlow

extension CompiledStructure {
    /// Computes the offset of each field; false when the record is malformed.
    package func locateFields(in body: RawSpan, into offsets: inout [Int]) -> Bool {
        guard isOneString else { return RecordWalker.locateFields(layout, body, into: &offsets) }
        guard let length = try? body.uint32(at: 0) else { return false }
        offsets.removeAll(keepingCapacity: true)
        offsets.append(0)
        return Int(length) <= body.byteCount - 4
    }

    /// The number in a field of the record or of one of its elements; nil when the record is too short.
    package func number(ofField name: String, in body: RawSpan, elementOffset: Int) -> UInt32? {
        guard let offset = fields.first(where: { $0.name == name })?.offset else { return nil }
        return try? body.uint32(at: elementOffset + offset)
    }

    /// The instance number of each element of a list. Without a field they count from 0. If the field does not distinguish them, as
    /// when all optical lanes have index 0 ("unknown"), they count from 1, like the field.
    package func numbers(ofElementsAt offsets: [Int], field: String?, in body: RawSpan) -> [UInt32] {
        var numbers: [UInt32] = []
        for offset in offsets {
            if let field, let number = number(ofField: field, in: body, elementOffset: offset) { numbers.append(number) }
        }
        if Set(numbers).count == offsets.count { return numbers }
        return offsets.indices.map { UInt32(truncatingIfNeeded: field == nil ? $0 : $0 + 1) }
    }

    /// The offset of each element of one of the record's lists; empty when the record is malformed.
    package func elementOffsets(ofList name: String, in body: RawSpan) -> [Int] {
        var offsets: [Int] = []
        let record = layout.fields
        guard let place = record.firstIndex(where: { $0.name == name }),
            case .list(let elements, _) = record[place].type,
            RecordWalker.locateFields(layout, body, into: &offsets),
            let count = try? body.uint32(at: offsets[place])
        else { return [] }
        let size = elements.reduce(0) { $0 + $1.type.minimumBytes }
        return (0..<Int(count)).map { offsets[place] + 4 + $0 * size }
    }
}
