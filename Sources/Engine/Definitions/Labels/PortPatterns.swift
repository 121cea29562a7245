// How mutes and label rules name switches and ports: `leaf*`, `leaf1:swp3`, `10.0.0.1:3`, `veth*`.

internal import Bytes
internal import Labels

struct PortPatterns: Equatable, Sendable {
    private typealias Reading = (device: String, port: String)

    /// As the user wrote them.
    let texts: [String]
    private var byDevice: [String: Wildcards] = [:]
    private var byDevicePattern: [Wildcards: Wildcards] = [:]

    private static let anySwitch = Wildcards(["*"])

    /// - Parameter requiresSwitch: whether a name without `*` needs one. It might be a switch by mistake.
    init(_ texts: [String], requiresSwitch: Bool) throws(DefinitionError) {
        self.texts = texts
        var ports: [String: [String]] = [:]
        for text in texts {
            var readings = try Self.readings(of: text)
            let isBarePattern = readings.isEmpty && text.hasWildcard
            if !requiresSwitch || isBarePattern { readings.append(("*", text)) }
            guard !readings.isEmpty else {
                throw DefinitionError(
                    .badValue, at: "ports",
                    "expected SWITCH:PORT, such as leaf1:swp3 or 10.0.0.1:3, or a pattern such as veth*; "
                        + "found \(shown(text))")
            }
            for (device, port) in readings { ports[device, default: []].append(port) }
        }
        for (device, names) in ports {
            if device.hasWildcard {
                byDevicePattern[Wildcards([device])] = Wildcards(names)
            } else {
                byDevice[device] = Wildcards(names)
            }
        }
    }

    var isEmpty: Bool { texts.isEmpty }

    /// The patterns for the ports of the switch with these names.
    func patterns(forSwitch names: [String]) -> [Wildcards] {
        names.compactMap { byDevice[$0] } + byDevicePattern.compactMap { $0.matchesAny(of: names) ? $1 : nil }
    }

    /// The patterns for the ports of every switch.
    var atAnySwitch: Wildcards? { byDevicePattern[Self.anySwitch] }

    /// The switches that have further patterns.
    var namedSwitches: Wildcards {
        Wildcards(Array(byDevice.keys) + byDevicePattern.keys.filter { $0 != Self.anySwitch }.flatMap(\.texts))
    }

    /// The ports that it names at the switch with these names; nil if each port must be tried, or that is faster.
    /// - Parameter ports: the ifIndexes, by all of their names.
    func ifIndexes(among ports: [String: [UInt32]], atSwitch names: [String]) -> Set<UInt32>? {
        let all: [Wildcards] = patterns(forSwitch: names)
        guard !isEmpty, all.allSatisfy({ $0.patternCount == 0 && $0.texts.count <= ports.count }) else { return nil }
        return Set(all.flatMap(\.literalMatches).flatMap { ports[$0] ?? [] })
    }

    /// Names of switches and of ports may contain both separators, so each separator gives a reading, unless one
    /// follows an address.
    private static func readings(of text: String) throws(DefinitionError) -> [Reading] {
        let scalars = text.unicodeScalars
        var named: [Reading] = []
        var addressed: [Reading] = []
        // An IPv6 address has up to eight colons.
        for index in scalars.indices.filter({ scalars[$0] == ":" || scalars[$0] == " " }).prefix(9) {
            let device = String(scalars[..<index]).trimmed
            let name = String(scalars[index...].dropFirst()).trimmed
            guard !device.isEmpty, !name.isEmpty else { continue }
            guard let address = device.canonicalAddress else {
                named.append((device, name))
                continue
            }
            if scalars[index] == " " { return [(address, name)] }
            addressed.append((address, name))
        }
        guard addressed.count <= 1 else {
            throw DefinitionError(.ambiguous, at: "ports", "\(shown(text)) is ambiguous; write [ADDRESS]:PORT")
        }
        return addressed.isEmpty && text.canonicalAddress == nil ? named : addressed
    }
}

extension Wildcards {
    /// For names and addresses, which may have any of their spellings.
    init(switches: [String]) { self.init(switches.map { $0.canonicalAddress ?? $0 }) }

    func matchesAny(of names: [String]) -> Bool { names.contains { matches($0) } }
}

extension String {
    var hasWildcard: Bool { utf8.contains(UInt8(ascii: "*")) }

    /// The address may be in brackets.
    fileprivate var canonicalAddress: String? {
        let isBracketed = hasPrefix("[") && hasSuffix("]")
        return IPAddress(isBracketed ? String(dropFirst().dropLast()) : self)?.unmapped.description
    }
}

extension MemberReader {
    /// For definitions that a misspelt member would widen if it were ignored.
    func rejectOthers(than known: [String]) throws(DefinitionError) {
        guard let name = names.first(where: { !known.contains($0) }) else { return }
        throw DefinitionError(
            .unknownMember, at: place(of: name), "unknown member; valid members: \(known.joined(separator: ", "))")
    }

    func nameList(_ name: String) throws(DefinitionError) -> [String] {
        let items = try list(name, countMax: DefinitionLimits.muteItems, allowsNumbers: true)
        for item in items { try checkLength(item, at: name, bytesMax: DefinitionLimits.valueBytes) }
        return items
    }
}
