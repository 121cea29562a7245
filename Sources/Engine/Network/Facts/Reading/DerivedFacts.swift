// Caches what queries derive from the log, so that they decode only the devices that have changed.

internal import Bytes
internal import Labels
internal import Synchronization

package final class DerivedFacts: Sendable {
    struct DeviceInput: Equatable, Sendable {
        let subject: Subject
        let successor: Subject?
        var current: DeviceLabels?
    }

    final class Label: Sendable {
        let labeler: PastLabeler
        let devices = Memo<IPAddress, DeviceInput, PortTimelines<String?>>()
        let prefixes = Memo<IPAddress, Subject, [AddressPrefix: Dated<String?>]>()

        init(_ labeler: PastLabeler) { self.labeler = labeler }
    }

    let rules = Memo<IPAddress, Subject, [DatedRule]>()
    let labels = Memo<String, [DatedRule], Label>(countMax: LabelSyntax.countMax)
    let roles = Memo<IPAddress, DeviceInput, PortTimelines<LAGRole?>?>()
    let presence = Memo<IPAddress, DeviceInput, PortTimelines<Bool?>>()
    let links = Memo<IPAddress, Subject, [UInt32: Dated<String?>]>()

    package init() {}
}

/// The latest result for each key, which is valid while its input is the same.
final class Memo<Key: Hashable & Sendable, Input: Equatable & Sendable, Output: Sendable>: Sendable {
    private let entries = Mutex<[Key: (input: Input, output: Output)]>([:])
    private let countMax: Int

    init(countMax: Int = .max) { self.countMax = countMax }

    func value(for key: Key, _ input: Input, compute: (Input) -> Output) -> Output {
        if let known = entries.withLock({ $0[key] }), known.input == input { return known.output }
        let output = compute(input)
        entries.withLock { entries in
            if entries.count >= countMax, entries[key] == nil { entries.remove(at: entries.startIndex) }
            entries[key] = (input, output)
        }
        return output
    }
}
