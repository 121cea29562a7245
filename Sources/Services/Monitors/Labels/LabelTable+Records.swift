// The stored form of the table: a record for each device and each prefix. Hosts are found again in the history.

internal import Bytes
internal import JSON
internal import Labels
internal import Wire

extension LabelTable {
    private static let prefixMark = "prefix "

    /// Damaged records are skipped, since their labels are computed again.
    init(records: [(id: String, value: JSONValue)]) {
        self.init()
        var ofPrefixes: [AddressPrefix: LabelSet] = [:]
        for (id, value) in records {
            guard case .string(let text) = value, let bytes = Base64.bytes(text) else { continue }
            if let agent = IPAddress(id) {
                devices[agent] = try? DeviceLabels(wireBytes: bytes)
            } else if let prefix = AddressPrefix(String(id.dropFirst(Self.prefixMark.count))) {
                ofPrefixes[prefix] = try? LabelSet(wireBytes: bytes)
            }
        }
        prefixes = PrefixLabels(ofPrefixes)
    }

    func changedRecords(since old: LabelTable) -> [(id: String, value: JSONValue?)] {
        func record(_ id: String, _ bytes: [UInt8]?) -> (id: String, value: JSONValue?) {
            (id, bytes.map { .string(Base64.text($0)) })
        }
        let ofDevices = devices.changedKeys(since: old.devices).ordered().map {
            record("\($0)", devices[$0]?.wireBytes)
        }
        guard prefixes != old.prefixes else { return ofDevices }
        let before = Dictionary(uniqueKeysWithValues: old.prefixes.all.map { ($0.prefix, $0.labels) })
        let after = Dictionary(uniqueKeysWithValues: prefixes.all.map { ($0.prefix, $0.labels) })
        let changed = Set(before.keys).union(after.keys).filter { before[$0] != after[$0] }
        return ofDevices + changed.map { record("\(Self.prefixMark)\($0)", after[$0]?.wireBytes) }
    }
}
