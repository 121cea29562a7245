// Finds a device's interface by any of its names. sFlow, SNMP, LLDP and inventories often name the same port
// differently.

package struct NamedInterface: Hashable, Sendable {
    package let ifIndex: UInt32
    /// From sFlow, or else from SNMP.
    package let name: String?
    /// Such as its ifName, ifDescr and LLDP port ID.
    package let otherNames: [String]

    package init(ifIndex: UInt32, name: String?, otherNames: [String]) {
        self.ifIndex = ifIndex
        self.name = name
        self.otherNames = otherNames
    }
}

package struct InterfaceIndex {
    /// From the most to the least reliable.
    enum Likeness: CaseIterable { case name, otherName, spelling }

    private let interfaces: [NamedInterface]
    /// Offsets in `interfaces`.
    private var byName: [String: [Int]] = [:], byOtherName: [String: [Int]] = [:]
    private var byNumber: [String: [(spelling: PortSpelling, offset: Int)]] = [:]

    /// A name that more interfaces share identifies none of them.
    private static let candidatesMax = 64

    package init(_ interfaces: [NamedInterface]) {
        self.interfaces = interfaces
        for (offset, interface) in interfaces.enumerated() {
            if let name = interface.name { byName[name, default: []].append(offset) }
            for name in interface.otherNames { byOtherName[name, default: []].append(offset) }
            for name in (interface.name.map { [$0] } ?? []) + interface.otherNames {
                let spelling = PortSpelling(name)
                byNumber[spelling.number, default: []].append((spelling, offset))
            }
        }
    }

    /// Empty if no port has the name, or several have. One port is two interfaces for a while after its ifIndex has
    /// changed.
    package func interfaces(named name: String) -> [NamedInterface] { match(name)?.interfaces ?? [] }

    func match(_ name: String) -> (likeness: Likeness, interfaces: [NamedInterface])? {
        for likeness in Likeness.allCases {
            let offsets = offsets(name, likeness)
            guard let first = offsets.first else { continue }
            let portName = interfaces[first].name
            guard offsets.count <= InterfaceIndex.candidatesMax,
                offsets.allSatisfy({ $0 == first || portName != nil && interfaces[$0].name == portName })
            else { return nil }
            return (likeness, Set(offsets).sorted().map { interfaces[$0] })
        }
        return nil
    }

    private func offsets(_ name: String, _ likeness: Likeness) -> [Int] {
        switch likeness {
        case .name: return byName[name] ?? []
        case .otherName: return byOtherName[name] ?? []
        case .spelling:
            let spelling = PortSpelling(name)
            let candidates = byNumber[spelling.number] ?? []
            // SONiC counts lanes from 0, so its Ethernet4 is not the eth4 of its container.
            if name.hasPrefix("eth"), !name.hasPrefix("ether"), byName["Ethernet0"] != nil { return [] }
            return candidates.count > InterfaceIndex.candidatesMax
                ? [] : candidates.filter { $0.spelling.matches(spelling) }.map(\.offset)
        }
    }
}

/// A port name as command lines accept it: in any case, and with its type abbreviated.
private struct PortSpelling {
    /// The letters before the first digit.
    private let type: String
    /// The rest, with `/` for the `-` and `_` that stand for it in Linux, and without the logical unit 0 of Junos.
    let number: String

    private static let acronyms = [
        "fe": "fastethernet", "ge": "gigabitethernet", "xge": "tengigabitethernet",
        "xgigabitethernet": "tengigabitethernet",
        "be": "bundleether",
    ]

    init(_ name: String) {
        let text = name.lowercased().utf8
        let head = text.prefix { !(UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
        let letters = String(decoding: head.filter { !" -_".utf8.contains($0) }, as: UTF8.self)
        type =
            PortSpelling.acronyms[letters]
            ?? (letters.hasSuffix("gige") ? letters.dropLast() + "abitethernet" : letters)
        let rest = String(
            decoding: text[head.endIndex...].map { "-_".utf8.contains($0) ? UInt8(ascii: "/") : $0 }, as: UTF8.self)
        number = rest.hasSuffix(".0") ? String(rest.dropLast(2)) : rest
    }

    /// - Parameter other: has the same number.
    func matches(_ other: PortSpelling) -> Bool { type == other.type || abbreviates(other) || other.abbreviates(self) }

    /// `Port1` is not `Port-Channel1`, and the management port `eth0` is not `Ethernet0`.
    private func abbreviates(_ other: PortSpelling) -> Bool {
        guard other.type.hasPrefix(type), !number.isEmpty else { return false }
        return !["", "port", "ethernet"].contains(type) && (type, number) != ("eth", "0")
    }
}
