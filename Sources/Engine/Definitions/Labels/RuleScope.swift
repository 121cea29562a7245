// The devices whose labels a change of some rules can affect, so that the others need not be labeled again.

package import Bytes
internal import Labels

package struct RuleScope: Sendable {
    /// nil for all.
    private let switches: Wildcards?

    package init(changing old: PersistentDictionary<String, LabelRule>, to new: PersistentDictionary<String, LabelRule>)
    {
        let changed: [LabelRule] = new.changedKeys(since: old).flatMap { [old[$0], new[$0]].compactMap(\.self) }
        let lists: [Wildcards] = changed.filter(\.isForDevices).map(\.switches)
        switches = lists.contains(where: \.isEmpty) ? nil : Wildcards(lists.flatMap(\.texts))
    }

    package func includes(_ agent: IPAddress, named names: [String]) -> Bool {
        switches?.matchesAny(of: LabeledDevice(agent: agent, names: names).spellings) ?? true
    }
}
