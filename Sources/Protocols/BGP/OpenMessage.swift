// The OPEN message and its capabilities (RFC 4271 section 4.2, RFC 5492).

internal import Bytes

struct OpenMessage: Equatable {
    /// With all four octets (RFC 6793).
    var asn: UInt32
    /// Unit: seconds. 0: no keepalives at all.
    var holdTime: UInt16
    var identifier: UInt32
    var families: Set<Family>
    var hasFourOctetNumbers = true
    var hasRouteRefresh = true
    /// Those in which it announces several routes to a prefix, and takes them (RFC 7911 section 4).
    var pathSendingFamilies: Set<Family> = []
    var pathTakingFamilies: Set<Family> = []
    /// nil when the neighbour cannot restart gracefully.
    var restart: GracefulRestart?

    /// RFC 4724 section 3
    struct GracefulRestart: Equatable {
        /// Whether this is a restart, and the neighbour need not wait for the end of the routes.
        var isRestarting: Bool
        /// How long the neighbour retains stale routes. Unit: seconds.
        var time: UInt16
        /// Families whose forwarding state was preserved.
        var families: Set<Family>
    }

    /// Stands for AS numbers that need four octets.
    static let placeholder: UInt16 = 23456

    private enum Capability {
        static let families: UInt8 = 1, routeRefresh: UInt8 = 2, gracefulRestart: UInt8 = 64,
            fourOctetNumbers: UInt8 = 65
        static let paths: UInt8 = 69
    }

    /// Bits of what it does in a family.
    private static let takes: UInt8 = 1, sends: UInt8 = 2

    // MARK: Encoding

    func encoded() -> [UInt8] {
        var capabilities: [UInt8] = []
        func add(_ code: UInt8, _ value: [UInt8]) { capabilities += [code, UInt8(value.count)] + value }
        for family in Family.allCases where families.contains(family) {
            add(Capability.families, [0, UInt8(family.addressFamily), 0, family.subsequent])
        }
        if hasRouteRefresh { add(Capability.routeRefresh, []) }
        if hasFourOctetNumbers {
            var number: [UInt8] = []
            number.append(bigEndian: asn)
            add(Capability.fourOctetNumbers, number)
        }
        if !pathTakingFamilies.isEmpty {
            add(
                Capability.paths,
                Family.allCases.filter(pathTakingFamilies.contains).flatMap {
                    [0, UInt8($0.addressFamily), $0.subsequent, OpenMessage.takes]
                })
        }
        if let restart {
            var value: [UInt8] = []
            value.append(bigEndian: (restart.isRestarting ? 0x8000 : 0) | restart.time & 0xFFF)
            for family in Family.allCases where restart.families.contains(family) {
                value += [0, UInt8(family.addressFamily), family.subsequent, 0x80]
            }
            add(Capability.gracefulRestart, value)
        }
        var body: [UInt8] = [4]
        body.append(bigEndian: UInt16(exactly: asn) ?? OpenMessage.placeholder)
        body.append(bigEndian: holdTime)
        body.append(bigEndian: identifier)
        // One optional parameter of type 2 holds all of them.
        body += [UInt8(capabilities.count + 2), 2, UInt8(capabilities.count)] + capabilities
        return Message.encoded(.open, body)
    }

    // MARK: Decoding

    init(
        asn: UInt32, holdTime: UInt16, identifier: UInt32, families: Set<Family>, restart: GracefulRestart? = nil
    ) {
        self.asn = asn
        self.holdTime = holdTime
        self.identifier = identifier
        self.families = families
        self.restart = restart
    }

    init(body: [UInt8]) throws(Notification) {
        do throws(Truncated) {
            var reader = MessageReader(body)
            guard try reader.uint8() == 4 else { throw Truncated() }
            self.init(
                asn: UInt32(try reader.uint16()), holdTime: try reader.uint16(), identifier: try reader.uint32(),
                families: [])
            (hasFourOctetNumbers, hasRouteRefresh) = (false, false)
            var length = Int(try reader.uint8())
            // Longer parameters than 255 octets (RFC 9072) have another type there and the length after it.
            let isExtended = length == 255 && reader.rest.first == 255
            if isExtended {
                try reader.skip(1)
                length = Int(try reader.uint16())
            }
            guard length == reader.left else { throw Truncated() }
            var hasFamilies = false
            while !reader.isAtEnd {
                let type = try reader.uint8()
                var parameter = try reader.part(isExtended ? Int(try reader.uint16()) : Int(try reader.uint8()))
                while type == 2, !parameter.isAtEnd {
                    let code = try parameter.uint8()
                    if code == Capability.families { hasFamilies = true }
                    try take(code, try parameter.part(Int(try parameter.uint8())))
                }
            }
            if !hasFamilies { families = [.ipv4] }
        } catch {
            throw body.first.map { $0 != 4 } ?? false ? .unsupportedVersion : .malformedOpen
        }
    }

    /// Capabilities that are unknown mean nothing here (RFC 5492 section 3).
    private mutating func take(_ code: UInt8, _ value: MessageReader) throws(Truncated) {
        var value = value
        switch code {
        case Capability.families:
            let number = try value.uint16()
            try value.skip(1)
            if let family = Family(addressFamily: number, subsequent: try value.uint8()) { families.insert(family) }
        case Capability.routeRefresh: hasRouteRefresh = true
        case Capability.fourOctetNumbers:
            hasFourOctetNumbers = true
            asn = try value.uint32()
        case Capability.gracefulRestart:
            let flags = try value.uint16()
            restart = GracefulRestart(isRestarting: flags & 0x8000 != 0, time: flags & 0xFFF, families: [])
            while value.left >= 4 {
                let number = try value.uint16()
                let subsequent = try value.uint8()
                let flags = try value.uint8()
                guard flags & 0x80 != 0, let family = Family(addressFamily: number, subsequent: subsequent) else {
                    continue
                }
                restart?.families.insert(family)
            }
        case Capability.paths:
            while value.left >= 4 {
                let family = Family(addressFamily: try value.uint16(), subsequent: try value.uint8())
                let does = try value.uint8()
                guard let family, (1...3).contains(does) else { continue }
                if does & OpenMessage.takes != 0 { pathTakingFamilies.insert(family) }
                if does & OpenMessage.sends != 0 { pathSendingFamilies.insert(family) }
            }
        default: break
        }
    }
}
