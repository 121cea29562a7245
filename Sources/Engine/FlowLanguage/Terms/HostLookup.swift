// `hostaddress:` for packed addresses, without the interpreter.

package import Bytes
package import Labels

package struct HostLookup {
    package enum Host {
        case same
        case other(IPAddress)
        /// The result depends on the time of the sample.
        case changing
    }

    /// For each 16-bit number: whether an address that ends with it may have another primary address.
    package let aliasSuffixes: [Bool]
    private let current: [IPAddress: IPAddress]
    private let past: [IPAddress: Dated<IPAddress?>]

    package init(_ flow: CompiledFlow, past facts: PastFacts?) {
        let snapshot = flow.environment.primaryAddresses.snapshot
        current = snapshot.table
        past = facts?.primaryAddresses ?? [:]
        aliasSuffixes = past.keys.reduce(into: snapshot.suffixes) { $0[Int($1.low & 0xFFFF)] = true }
    }

    package func host(of component: RawSpan) -> Host {
        guard let address = (try? Value(field: component))?.address else { return .same }
        let dated = past.isEmpty ? nil : past[address]
        if let dated, !dated.isConstant { return .changing }
        guard let primary = dated.map(\.first) ?? current[address] else { return .same }
        return .other(primary)
    }
}
