// Translates the `ValueCodes` of addresses to those of their hosts. All keys of a definition share it, so a scan looks
// each alias up once.

internal import Bytes
internal import FlowLanguage
internal import Vectors

final class HostCodes {
    private let lookup: HostLookup
    private let codes: ValueCodes
    private var known = TupleNumbering(width: 1)
    /// By the number of the alias.
    private var hosts = Vector()
    private var generation: Int?
    private var packed = Buffer()

    /// Replaces the code of a host that depends on the time.
    private static let changing = UInt32.max
    /// Forged addresses with the suffix of an alias must not fill the memory.
    private static let aliasesMax = 1 << 20

    init(_ lookup: HostLookup, codes: ValueCodes) {
        self.lookup = lookup
        self.codes = codes
    }

    /// - Parameter interpreter: of the term, for the few addresses that have moved between hosts.
    func evaluate(_ rows: PartRows, _ inputs: InputColumns, _ interpreter: TermEvaluator<UInt32>) throws -> Vector {
        var column = try inputs.columns(of: interpreter.term.inputs[0], rows)[0]
        // Most addresses are the primary one of their host.
        let aliases = ValueCodes.positions(in: column, thatMayEndWith: lookup.aliasSuffixes)
        guard !aliases.isEmpty else { return column }
        let found = hosts(of: column.gathered(aliases))
        column.scatter(found, to: aliases)
        guard found.largest == Self.changing else { return column }
        let moved = aliases.gathered(found.indices(equalTo: Self.changing))
        column.scatter(try interpreter.evaluate(rows.subset(moved)), to: moved)
        return column
    }

    private func hosts(of addresses: Vector) -> Vector {
        if generation != codes.generation || hosts.count > Self.aliasesMax {
            known = TupleNumbering(width: 1)
            hosts = []
            generation = codes.generation
        }
        let numbers = known.numbers([addresses], count: addresses.count)
        for row in numbers.firstIndices(of: hosts.count..<known.count) { hosts.append(host(of: addresses[code: row])) }
        return hosts.gathered(numbers)
    }

    private func host(of address: UInt32) -> UInt32 {
        packed.removeAll()
        codes.append(address, to: &packed)
        switch packed.withBytes(lookup.host) {
        case .same: return address
        case .changing: return Self.changing
        case .other(let primary): return code(of: primary)
        }
    }

    private func code(of address: IPAddress) -> UInt32 {
        packed.removeAll()
        if let tag = PackedKey.addressTag(byteCount: address.isIPv6 ? 16 : 4) { packed.append(tag) }
        if address.isIPv6 {
            packed.append(address.high.bigEndian)
            packed.append(address.low.bigEndian)
        } else {
            packed.append(word: UInt32(truncatingIfNeeded: address.low))
        }
        return packed.withBytes(codes.code)
    }
}
