// Release 0.3 has no tagged fields, and packs what it added into values that 0.2 accepts. Only this file and the
// encoding of `FabricObservations` know how, and only encoders and decoders of the positional format call it.
// Do not add to it: a new member gets a `WireTag`.

internal import Bytes

/// A reset is an input rate of negative zero, which no real rate is.
extension PortPoll {
    var packed: PortPoll {
        var poll = self
        if wasReset { poll.inputRate = -0.0 }
        return poll
    }

    mutating func unpack() {
        wasReset = inputRate == 0 && inputRate.sign == .minus
        if wasReset { inputRate = .nan }
    }
}

/// The TTL score is in three bits of the traits.
extension PortFrames {
    private static let scoreBits = Traits(rawValue: 0b0011_1000)
    private static let scoreShift: UInt8 = 3

    var packed: PortFrames {
        var frames = self
        frames.traits.subtract(Self.scoreBits)
        frames.traits.formUnion(Traits(rawValue: initialTTLScore << Self.scoreShift))
        return frames
    }

    mutating func unpack() {
        initialTTLScore = traits.intersection(Self.scoreBits).rawValue >> Self.scoreShift
        traits.subtract(Self.scoreBits)
    }
}

/// Modules report whole microwatts, so the smallest fraction marks a reference as the minimum. A pause storm is lane 1.
extension PortFault {
    var packed: PortFault {
        var fault = self
        if detail.isBelowMinimum { fault.reference = reference.nextUp }
        if detail.isPauseStorm { fault.detail.lane = 1 }
        return fault
    }

    mutating func unpack() {
        switch kind {
        case .receivePower, .transmitPower:
            detail.isBelowMinimum = reference != reference.rounded()
            reference.round()
        case .pauseReceived, .pauseSent: detail = Detail(isPauseStorm: detail.lane != 0)
        case .inputErrors, .outputErrors, .inputDiscards, .outputDiscards, .inputSaturation, .outputSaturation: break
        }
    }
}

/// A member that is not distributing has the group bit in its actor's system ID, so 0.2 finds no link for it.
/// Otherwise both IDs are sent without that bit, so that those of a link's two ends still match.
extension PortState.Aggregation {
    private static let groupBit: UInt64 = 1 << 40

    private static func withoutGroupBit(_ system: MACAddress?) -> MACAddress? {
        let bits = (system?.bits ?? 0) & ~groupBit
        return bits == 0 ? nil : MACAddress(bits)
    }

    var packed: Self {
        let actor = isDistributing ? Self.withoutGroupBit(actor) : MACAddress((actor?.bits ?? 0) | Self.groupBit)
        let partner = Self.withoutGroupBit(partner)
        return Self(ifIndex: ifIndex, actor: actor, partner: partner, isDistributing: isDistributing)
    }

    mutating func unpack() {
        let isMarked = (actor?.bits ?? 0) & Self.groupBit != 0
        self = Self(ifIndex: ifIndex, actor: Self.withoutGroupBit(actor), partner: partner, isDistributing: !isMarked)
    }
}

/// Other names are aliases that begin with a line break, at an ifIndex whose highest bit is inverted. The MIB has no
/// such interfaces, so 0.2 ignores them and passes them on.
extension DeviceNames {
    private static let otherNamesBit: UInt32 = 1 << 31

    var packedAliases: [UInt32: String] {
        let others = otherNames.map { ($0 ^ DeviceNames.otherNamesBit, "\n" + $1.joined(separator: "\n")) }
        return aliases.merging(others) { alias, _ in alias }
    }

    static func unpackOtherNames(from aliases: inout [UInt32: String]) -> [UInt32: [String]] {
        var otherNames: [UInt32: [String]] = [:]
        for (key, text) in aliases where text.hasPrefix("\n") {
            aliases[key] = nil
            otherNames[key ^ otherNamesBit] = text.split(separator: "\n").map(String.init)
        }
        return otherNames
    }
}
