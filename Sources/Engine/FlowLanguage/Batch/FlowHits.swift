// The output of `BatchEvaluator`: the keys and values of the rows that match, for several definitions in a row.

package import Bytes

package struct FlowHit: BitwiseCopyable {
    package internal(set) var key = FlowKeyHead(hash: 0, start: 0, next: 0, byteCount: 0)
    /// The definition's value before scaling, and the number of packets that the sample represents.
    package internal(set) var value = 0.0, scale: UInt32 = 1
    /// Index in the `SampleRows`.
    package internal(set) var row: Int32 = 0
    /// Offset of the packed key in the bytes of `FlowHits.withKeys`. Sixteen zeros follow it, so it can be read in
    /// complete words.
    package internal(set) var keyOffset: Int32 = 0
}

/// One element for each hit.
package typealias PerHit<Element: BitwiseCopyable> = SlabWindow<256, Element>

package final class FlowHits {
    package static let capacity = 4 * SampleRows.capacity
    /// Room for the keys of one definition. The evaluator may exceed the limit of a key before it notices. Unit: bytes.
    private static let definitionBytes =
        SampleRows.capacity * (FlowLimits.packedKeyBytes + 16) + FlowLimits.keys * (TextPool.textBytesMax + 3)

    /// The first `count` are valid.
    package var items = Slab(repeating: FlowHit(), count: capacity)
    package internal(set) var count = 0
    var keys = FixedBytes(capacity: definitionBytes + 32 << 10)
    /// All values of the hits, `operandsMax` for each. Not set for a definition that has only one number.
    private var operands = Slab(repeating: FlowOperand.absent, count: capacity * operandsMax)
    private static let operandsMax = 1 + FlowLimits.values

    package init() {}

    /// Whether the hits of another definition fit.
    package var hasRoom: Bool {
        count + SampleRows.capacity <= FlowHits.capacity && keys.free >= FlowHits.definitionBytes
    }

    package func removeAll() {
        count = 0
        keys.removeAll()
    }

    /// Calls `body` with the packed keys of all hits.
    package func withKeys(_ body: (RawSpan) -> Void) { keys.withBytes(body) }

    /// A hit's value, not scaled.
    package func operand(at index: Int, of flow: CompiledFlow) -> FlowOperand {
        flow.hasOneNumber
            ? FlowOperand(number: items[index].value, hash: 0, isPresent: true) : operands[index * FlowHits.operandsMax]
    }

    /// Sets a match to what the interpreter would have found.
    /// - Parameter flow: the hit's definition.
    package func fill(_ match: FlowMatch, from index: Int, of flow: CompiledFlow) {
        let hit = items[index]
        let first = index * FlowHits.operandsMax
        match.key.removeAll()
        match.key.append(Int(hit.keyOffset)..<Int(hit.keyOffset) + hit.key.byteCount, of: keys)
        match.head = hit.key
        match.scale = hit.scale
        match.valueCount = flow.valuesFunctions.count
        match.value = operand(at: index, of: flow)
        for index in 0..<match.valueCount { match.values[index] = operands[first + 1 + index] }
    }

    /// Sets a value of a hit; 0 is the definition's own.
    func setOperand(_ index: Int, of hit: Int, _ operand: FlowOperand) {
        operands[hit * FlowHits.operandsMax + index] = operand
    }

    /// Adds the interpreter's result. `hashKeys` completes it.
    func append(_ match: FlowMatch, row: Int) {
        items[count] = FlowHit(
            key: match.head, value: match.value.number, scale: match.scale, row: Int32(row),
            keyOffset: Int32(keys.count))
        keys.append(0..<match.key.count, of: match.key)
        keys.write { $0.appendPadding() }
        setOperand(0, of: count, match.value)
        for index in 0..<match.valueCount { setOperand(1 + index, of: count, match.values[index]) }
        count += 1
    }

    /// A separate pass, because reading a word right after writing parts of it stalls the processor.
    func hashKeys(from first: Int, seed: UInt64) {
        let hits = PerHit(items)
        for index in first..<count {
            hits[index].key = keys.paddedHead(
                at: Int(hits[index].keyOffset), byteCount: hits[index].key.byteCount, seed: seed)
        }
    }
}
