// Parses UPDATE messages with the error handling of RFC 7606: a malformed attribute withdraws its routes, and resets
// the session only if the NLRI cannot be parsed.

internal import Bytes

/// The announcements and withdrawals of one UPDATE.
struct ReceivedUpdate: Equatable {
    /// Prefixes and rules.
    private(set) var announcedCount = 0
    private(set) var withdrawnCount = 0
    /// Why what was announced counts as withdrawn; nil when it is well-formed.
    private(set) var fault: String?
    /// The prefixes and their route, if they are wanted.
    private(set) var change = RouteChange()
    /// The family for which this is the End-of-RIB marker (RFC 4724 section 2).
    private(set) var endedFamily: Family?

    /// What the reading depends on.
    struct Terms {
        /// Those agreed upon; what comes of others is passed over.
        var families: Set<Family>
        /// Those in which every prefix has a path identifier before it.
        var pathFamilies: Set<Family> = []
        var isInternal: Bool
        var hasFourOctetNumbers: Bool
        /// Whether anybody wants to know more than numbers.
        var keepsRoutes = false
    }

    private struct Attribute {
        let flags: UInt8
        let code: UInt8
        let value: MessageReader
    }

    init(body: [UInt8], _ terms: Terms) throws(Notification) {
        var message = MessageReader(body)
        var withdrawn: MessageReader
        var block: MessageReader
        do throws(Truncated) {
            withdrawn = try message.part(Int(try message.uint16()))
            block = try message.part(Int(try message.uint16()))
        } catch {
            throw .malformedAttributes
        }
        if body.count == 4 { endedFamily = .ipv4 }
        withdrawnCount = try ReceivedUpdate.read(&withdrawn, .ipv4, terms) { change.withdrawn.append($0) }
        announcedCount = try ReceivedUpdate.read(&message, .ipv4, terms) { change.announced.append($0) }
        var missing: Set<UInt8> = announcedCount > 0 ? [RouteAttributes.Code.nextHop] : []
        var seen: Set<UInt8> = []
        for attribute in splitAttributes(&block) {
            let isReachability = [RouteAttributes.Code.reachable, RouteAttributes.Code.unreachable].contains(
                attribute.code)
            guard seen.insert(attribute.code).inserted else {
                // If another attribute is repeated, the first one counts (RFC 7606 section 3 g).
                guard !isReachability else { throw .malformedAttributes }
                continue
            }
            if isReachability { try takeReachability(attribute, terms) } else { try check(attribute, terms) }
            if terms.keepsRoutes { change.route.take(attribute.code, attribute.value, terms) }
        }
        if announcedCount > 0 { missing.formUnion([RouteAttributes.Code.origin, RouteAttributes.Code.path]) }
        if let code = missing.subtracting(seen).min() { blame("missing attribute \(code)") }
        guard fault != nil else { return }
        withdrawnCount += announcedCount
        announcedCount = 0
        change.withdrawn += change.announced
        change.announced = []
    }

    private mutating func blame(_ fault: String) { self.fault = self.fault ?? fault }

    /// As far as they can be told apart.
    private mutating func splitAttributes(_ reader: inout MessageReader) -> [Attribute] {
        var attributes: [Attribute] = []
        do throws(Truncated) {
            while !reader.isAtEnd {
                let (flags, code) = (try reader.uint8(), try reader.uint8())
                let length = flags & 0x10 != 0 ? Int(try reader.uint16()) : Int(try reader.uint8())
                attributes.append(Attribute(flags: flags, code: code, value: try reader.part(length)))
            }
        } catch {
            blame("an attribute exceeds the total attribute length")
        }
        return attributes
    }

    // MARK: Destinations

    /// RFC 4760 section 3 and 4
    private mutating func takeReachability(_ attribute: Attribute, _ terms: Terms) throws(Notification) {
        var value = attribute.value
        let isReachable = attribute.code == RouteAttributes.Code.reachable
        let family: Family?
        do throws(Truncated) {
            family = Family(addressFamily: try value.uint16(), subsequent: try value.uint8())
            if isReachable {
                let nextHop = try value.part(Int(try value.uint8()))
                if terms.keepsRoutes { change.route.nextHop = IPAddress(nextHop: nextHop) ?? change.route.nextHop }
                try value.skip(1)
            }
        } catch {
            throw .optionalAttributeError
        }
        guard let family, terms.families.contains(family) else { return }
        guard !isReachable else {
            announcedCount += try ReceivedUpdate.read(&value, family, terms) { change.announced.append($0) }
            return
        }
        if value.isAtEnd { endedFamily = family }
        withdrawnCount += try ReceivedUpdate.read(&value, family, terms) { change.withdrawn.append($0) }
    }

    /// - Parameter found: called with each prefix, if they are wanted.
    /// - Returns: how many prefixes or rules there are.
    private static func read(
        _ reader: inout MessageReader, _ family: Family, _ terms: Terms, _ found: (RoutedPrefix) -> Void
    ) throws(Notification) -> Int {
        var count = 0
        let hasPaths = terms.pathFamilies.contains(family)
        do throws(Truncated) {
            while !reader.isAtEnd {
                let path = hasPaths ? try reader.uint32() : 0
                let length = Int(try reader.uint8())
                if family.isFlowSpec {
                    // Lengths from 240 on have two bytes, of which the first begins with four ones (RFC 8955 section
                    // 4.1).
                    try reader.skip(length < 240 ? length : (length & 15) << 8 | Int(try reader.uint8()))
                } else {
                    guard length <= (family.isIPv6 ? 128 : 32) else { throw Truncated() }
                    if terms.keepsRoutes {
                        if let prefix = try reader.prefix(length, isIPv6: family.isIPv6) {
                            found(RoutedPrefix(prefix, path: path))
                        }
                    } else {
                        try reader.skip((length + 7) / 8)
                    }
                }
                count += 1
            }
        } catch {
            throw .invalidNetworkField
        }
        return count
    }

    // MARK: Attributes

    private mutating func check(_ attribute: Attribute, _ terms: Terms) throws(Notification) {
        let code = attribute.code
        let length = attribute.value.left
        let isOptional = attribute.flags & 0x80 != 0
        let isPossible: Bool
        switch code {
        case RouteAttributes.Code.origin: isPossible = !isOptional && length == 1 && attribute.value.rest[0] <= 2
        case RouteAttributes.Code.path:
            isPossible = !isOptional && ReceivedUpdate.isPath(attribute.value, fourOctets: terms.hasFourOctetNumbers)
        case RouteAttributes.Code.nextHop: isPossible = !isOptional && length == 4
        case RouteAttributes.Code.med: isPossible = isOptional && length == 4
        // From outside, what is meant for the inside means nothing.
        case RouteAttributes.Code.localPreference: isPossible = !terms.isInternal || length == 4
        case RouteAttributes.Code.originator: isPossible = !terms.isInternal || length == 4
        case RouteAttributes.Code.clusters: isPossible = !terms.isInternal || length > 0 && length.isMultiple(of: 4)
        case RouteAttributes.Code.communities: isPossible = length > 0 && length.isMultiple(of: 4)
        case RouteAttributes.Code.extendedCommunities: isPossible = length > 0 && length.isMultiple(of: 8)
        case RouteAttributes.Code.largeCommunities: isPossible = length > 0 && length.isMultiple(of: 12)
        case RouteAttributes.Code.ipv6ExtendedCommunities: isPossible = length > 0 && length.isMultiple(of: 20)
        // A fault of these is theirs alone.
        case RouteAttributes.Code.atomicAggregate, RouteAttributes.Code.aggregator: isPossible = true
        default:
            guard isOptional else { throw .unknownWellKnown(code) }
            isPossible = true
        }
        if !isPossible { blame("malformed attribute \(code)") }
    }

    private static func isPath(_ value: MessageReader, fourOctets: Bool) -> Bool {
        var value = value
        do throws(Truncated) {
            while !value.isAtEnd {
                let (type, count) = (try value.uint8(), Int(try value.uint8()))
                // Sets, sequences, and both inside a confederation (RFC 5065).
                guard (1...4).contains(type), count > 0 else { return false }
                try value.skip(count * (fourOctets ? 4 : 2))
            }
        } catch {
            return false
        }
        return true
    }
}
