// The key functions `workload:` and `hostaddress:`. Unlike the environment, their tables change many times per second,
// so they come with the samples.

internal import Bytes
internal import Labels
internal import Workloads

/// The tables that all samples of a batch share.
final class BatchWorkloads {
    var table = WorkloadTable()
    var labels = LabelTable()
    /// Only scans of the history have these.
    var past: PastFacts?
    /// Whether a result has depended on the time of its sample since this was last cleared.
    var hasReadChangingFact = false

    func read(_ fact: Dated<String?>, at time: Int64) -> String? { fact.value(at: time, varies: &hasReadChangingFact) }

    func read(_ fact: Dated<IPAddress?>, at time: Int64) -> IPAddress? {
        fact.value(at: time, varies: &hasReadChangingFact)
    }
}

extension CompiledFlow {
    /// Whether a key, a value or the filter uses `workload:`, and so depends on the time of the sample.
    package var usesWorkloads: Bool { program.ops.contains { $0.code == .workload } }

    /// The workload or the host that had an address at a time.
    func owner(_ op: Op, of value: Value, at time: Int64, in tables: BatchWorkloads?, _ text: inout FixedBytes) -> Value
    {
        guard op.code == .hostAddress else { return workload(op, of: value, at: time, in: tables, &text) }
        guard let address = value.address else { return value }
        guard let tables, let primary = tables.past?.primaryAddresses[address] else {
            return .address(environment.primaryAddresses.primary(of: address))
        }
        return .address(tables.read(primary, at: time) ?? address)
    }

    private func workload(
        _ op: Op, of value: Value, at time: Int64, in workloads: BatchWorkloads?, _ text: inout FixedBytes
    ) -> Value {
        guard let address = value.address, let owner = workloads?.table.owner(of: address, at: time),
            let result = op.tableCount == 0 ? owner.name : owner.label(program.names[Int(op.table)])
        else { return .null }
        return text.appendText(result)
    }
}
