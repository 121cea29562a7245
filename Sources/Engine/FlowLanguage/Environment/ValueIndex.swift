// Finds values in sets of configured texts: lists in filters, and maps.
//
// A configured text is stored in every form that it can be read as: `10.0.0.1` as an address and a text, `000000010` as a bit
// string, a number and a text. Each form is packed like a key component, and a sample's value is looked up by its packed form.
// So comparing needs no text of the value, and all notations of an address or MAC are equal. A prefix matches itself, and the
// addresses in it for which there is no longer prefix.

internal import Bytes

/// A hash table with open addressing from packed components to labels. Immutable after its creation.
struct ValueIndex: Sendable {
    private struct Entry: BitwiseCopyable {
        var hash: UInt64
        var start: UInt32
        var byteCount: UInt16
        var labels: LabelLists.List
    }

    private var entries: [Entry] = []
    private var bytes: [UInt8] = []
    /// Indices into `entries`, -1 for a free slot; the size is a power of two, and at most half of the slots are used.
    private var slots: [Int32] = [-1, -1]
    private var lists = LabelLists()
    private var networks = AddressTable()
    private let seed: UInt64
    /// The number of the only entry, if there is only one and it is a number: the most frequent comparison.
    private(set) var onlyNumber: UInt64?
    /// 0 if no text is a number.
    let largestNumber: Double

    /// - Parameter seed: seed of the hashes, since values come from packets.
    init(_ texts: [(text: String, label: Int32)], seed: UInt64) {
        self.seed = seed
        largestNumber = texts.compactMap { Double($0.text) }.reduce(0, max)
        var packed = FixedBytes(capacity: FlowLimits.packedKeyBytes + 64)
        var text = FixedBytes(capacity: FlowLimits.valueTextBytes)
        for (string, label) in texts {
            for reading in ValueIndex.readings(of: string, &text) {
                packed.removeAll()
                packed.pack(reading, text: text)
                insert(packed, label)
            }
            if string.utf8.contains(UInt8(ascii: "/")), let prefix = AddressTable.prefix(string) { networks.insert(prefix, label: label) }
        }
        if texts.count == 1, let only = ValueIndex.number(texts[0].text) { onlyNumber = only }
    }

    /// The label of a value; nil if no text equals it. Equal texts may have several labels.
    /// - Parameter packed: the value, packed like a key component.
    func label(of value: Value, _ packed: borrowing FixedBytes, _ choice: inout LabelChoice) -> Int32? {
        let labels = labels(of: packed)
        guard labels == .none, !networks.isEmpty, let address = value.address else { return lists.label(of: labels, &choice) }
        return networks.lists.label(of: networks.labels(of: address), &choice)
    }

    /// Whether one of the texts equals this one.
    func contains(_ string: String) -> Bool {
        var packed = FixedBytes(capacity: FlowLimits.packedKeyBytes + 64), text = FixedBytes(capacity: FlowLimits.valueTextBytes)
        packed.pack(text.appendText(string), text: text)
        return labels(of: packed) != .none
    }

    /// The last two bytes of each IP or MAC address that has a label; nil if prefixes have labels too.
    var addressSuffixes: [UInt16]? {
        guard networks.isEmpty else { return nil }
        return entries.compactMap { entry in
            let end = Int(entry.start) + Int(entry.byteCount)
            guard bytes[Int(entry.start)] == PackedKey.addressTag(byteCount: Int(entry.byteCount) - 1) else { return nil }
            return UInt16(bytes[end - 2]) << 8 | UInt16(bytes[end - 1])
        }
    }

    /// The prefixes that have a label; nil if there are none.
    var prefixes: AddressTable? { networks.isEmpty ? nil : networks }

    /// The single IP addresses that have a label.
    var addresses: [IPAddress] {
        entries.compactMap { entry in
            let start = Int(entry.start), byteCount = Int(entry.byteCount)
            guard bytes[start] == PackedKey.addressTag(byteCount: byteCount - 1) else { return nil }
            // Any bytes are valid values.
            return PackedKey.ipAddress(unsafe bytes.span.bytes.extracting(start..<start + byteCount))
        }
    }

    private func labels(of packed: borrowing FixedBytes) -> LabelLists.List {
        let hash = packed.hash(seed: seed)
        var slot = Int(truncatingIfNeeded: hash) & (slots.count - 1)
        while slots[slot] >= 0 {
            let entry = entries[Int(slots[slot])]
            if entry.hash == hash, equals(entry, packed) { return entry.labels }
            slot = (slot + 1) & (slots.count - 1)
        }
        return .none
    }

    private func equals(_ entry: Entry, _ packed: borrowing FixedBytes) -> Bool {
        guard Int(entry.byteCount) == packed.count else { return false }
        for index in 0..<packed.count where bytes[Int(entry.start) + index] != packed[index] { return false }
        return true
    }

    private mutating func insert(_ packed: borrowing FixedBytes, _ label: Int32) {
        let hash = packed.hash(seed: seed)
        var slot = Int(truncatingIfNeeded: hash) & (slots.count - 1)
        while slots[slot] >= 0 {
            let candidate = Int(slots[slot])
            if entries[candidate].hash == hash, equals(entries[candidate], packed) {
                return lists.add(label, to: &entries[candidate].labels)
            }
            slot = (slot + 1) & (slots.count - 1)
        }
        slots[slot] = Int32(truncatingIfNeeded: entries.count)
        entries.append(
            Entry(
                hash: hash, start: UInt32(truncatingIfNeeded: bytes.count),
                byteCount: UInt16(truncatingIfNeeded: packed.count), labels: .one(label)))
        for index in 0..<packed.count { bytes.append(packed[index]) }
        if entries.count * 2 > slots.count { grow() }
    }

    private mutating func grow() {
        slots = Array(repeating: -1, count: slots.count * 2)
        for (place, entry) in entries.enumerated() {
            var slot = Int(truncatingIfNeeded: entry.hash) & (slots.count - 1)
            while slots[slot] >= 0 { slot = (slot + 1) & (slots.count - 1) }
            slots[slot] = Int32(truncatingIfNeeded: place)
        }
    }

    // MARK: Interpretations of texts

    private static func readings(of string: String, _ text: inout FixedBytes) -> [Value] {
        text.removeAll()
        var readings = [text.appendText(string)]
        if let number = number(string) { readings.append(.number(number)) }
        if let address = IPAddress(string) { readings.append(.address(address)) }
        if let mac = mac(string) { readings.append(.mac(mac)) }
        if let prefix = prefix(string) { readings.append(prefix) }
        if let bits = bits(string) { readings.append(bits) }
        switch string {
        case "true", "yes": readings.append(.boolean(true))
        case "false", "no": readings.append(.boolean(false))
        default: break
        }
        if string.utf8.allSatisfy({ $0.isDigit || $0 == UInt8(ascii: ".") || $0 == UInt8(ascii: "-") }),
            let float = Double(string)
        {
            readings.append(.float(float))
        }
        return readings.filter { !$0.isNull }
    }

    /// Parses decimal digits, with leading zeros allowed, or hexadecimal ones after `0x`.
    private static func number(_ string: String) -> UInt64? {
        if string.hasPrefix("0x") { return UInt64(string.dropFirst(2), radix: 16) }
        return string.utf8.allSatisfy(\.isDigit) ? UInt64(string) : nil
    }

    /// Parses twelve hexadecimal digits, without separators or in pairs with `:` or `-`.
    private static func mac(_ string: String) -> MACAddress? {
        let digits = Array(string.utf8)
        let isPaired = digits.count == 17
        guard digits.count == 12 || isPaired else { return nil }
        var bits: UInt64 = 0
        for (index, digit) in digits.enumerated() {
            if isPaired, index % 3 == 2 {
                guard digit == UInt8(ascii: ":") || digit == UInt8(ascii: "-") else { return nil }
            } else if digit.isLetterOrDigit, let nibble = Character(Unicode.Scalar(digit)).hexDigitValue {
                bits = bits << 4 | UInt64(nibble)
            } else {
                return nil
            }
        }
        return MACAddress(bits)
    }

    private static func prefix(_ string: String) -> Value? {
        let parts = string.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, let address = IPAddress(String(parts[0])), parts[1].utf8.count <= 3,
            parts[1].utf8.allSatisfy(\.isDigit), let length = UInt32(parts[1])
        else { return nil }
        return .prefix(of: address, length: length)
    }

    private static func bits(_ string: String) -> Value? {
        guard (1...16).contains(string.utf8.count), let bits = UInt16(string, radix: 2),
            string.utf8.allSatisfy({ $0 == UInt8(ascii: "0") || $0 == UInt8(ascii: "1") })
        else { return nil }
        return .bits(bits, UInt8(string.utf8.count))
    }
}
