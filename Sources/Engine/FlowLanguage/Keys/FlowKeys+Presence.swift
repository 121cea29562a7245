// Finds out which keys a sample has, for the list of keys in the REST API. This tries every key, so it is done for few samples
// only.

internal import Bytes

/// A set of keys, as indices into ``FlowKeys/all``.
package struct FlowKeySet: Hashable, Sendable {
    private var words = [UInt64](repeating: 0, count: (FlowKeys.all.count + 63) / 64)

    package init() {}

    package func contains(_ place: Int) -> Bool { words[place >> 6] >> UInt64(place & 63) & 1 == 1 }

    /// Calls `body` with the indices in ascending order.
    package func forEach(_ body: (Int) -> Void) {
        for index in words.indices {
            var rest = words[index]
            while rest != 0 {
                body(index << 6 + rest.trailingZeroBitCount)
                rest &= rest - 1
            }
        }
    }

    package mutating func insert(_ place: Int) { words[place >> 6] |= 1 << UInt64(place & 63) }

    package mutating func removeAll() { for index in words.indices { words[index] = 0 } }

    package var names: [String] { FlowKeys.all.indices.filter(contains).map { FlowKeys.all[$0].name } }
}

extension FlowKeys {
    /// One source of a key's value.
    private struct Probe: BitwiseCopyable {
        let place: Int
        let origin: KeyOrigin
        /// The record that contains it. Checked first, since a sample lacks the records of most keys.
        let layout: UInt8?

        init(place: Int, origin: KeyOrigin) {
            self.place = place
            self.origin = origin
            if case .record(let field) = origin { layout = field.layout } else { layout = nil }
        }
    }

    /// The sources of all keys, ordered by their records.
    private static let probes: [Probe] = all.enumerated().flatMap { place, key in
        key.origins.map { Probe(place: place, origin: $0) }
    }.ordered { $0.layout ?? .max < $1.layout ?? .max }

    /// The ranges of `probes` with the same record.
    private static let groups: [(layout: UInt8?, probes: Range<Int>)] = {
        let starts = probes.indices.filter { $0 == 0 || probes[$0].layout != probes[$0 - 1].layout }
        return zip(starts, starts.dropFirst() + [probes.count]).map { (probes[$0].layout, $0..<$1) }
    }()

    /// Adds the keys that have a value in the sample; keys that are in the set already are skipped. Field names of named flows
    /// are not in the table and so not included; see the flow itself for them.
    package static func insertPresent(
        in facts: SampleFacts, _ datagram: RawSpan, into set: inout FlowKeySet, _ match: FlowMatch
    ) {
        guard facts.kind != .none else { return }
        if !facts.isDissected { facts.dissect(in: datagram) }
        let range = facts.headerRange
        guard range.upperBound <= datagram.byteCount else { return }
        let header = datagram.extracting(range)
        let probes = probes
        for group in groups {
            if let layout = group.layout, !facts.has(layout) { continue }
            for index in group.probes where !set.contains(probes[index].place) {
                match.scratch.text.removeAll()
                let value = facts.read(probes[index].origin, occurrence: 0, datagram, header, &match.scratch.text)
                if !value.isNull { set.insert(probes[index].place) }
            }
        }
    }
}
