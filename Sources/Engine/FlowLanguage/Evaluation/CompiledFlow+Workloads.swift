// The key function `workload:`. Unlike the environment, workloads change many times per second, so they come with the
// samples.

internal import Bytes
internal import Labels
internal import Workloads

/// The tables that all samples of a batch share.
final class BatchWorkloads {
    var table = WorkloadTable()
    var labels = LabelTable()
}

extension CompiledFlow {
    /// Whether a key, a value or the filter uses `workload:`, and so depends on the time of the sample.
    package var usesWorkloads: Bool { program.ops.contains { $0.code == .workload } }

    func workload(_ op: Op, of value: Value, at time: Int64, in workloads: BatchWorkloads?, _ text: inout FixedBytes)
        -> Value
    {
        guard let address = value.address, let owner = workloads?.table.owner(of: address, at: time),
            let result = op.tableCount == 0 ? owner.name : owner.label(program.names[Int(op.table)])
        else { return .null }
        return text.appendText(result)
    }
}
