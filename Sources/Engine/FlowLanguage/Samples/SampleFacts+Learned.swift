// Routing keys of samples that do not say how their packets are routed: from the routes that the agent's routers
// advertise.

internal import BGP
internal import Bytes
internal import Packets
internal import SFlow

extension RoutingAttribute {
    /// Whether tables have it.
    var isLearned: Bool { self == .sourcePrefix || self == .destinationPrefix || layout == .extendedGateway }

    private var isOfSource: Bool { self == .sourcePrefix || self == .bgpSourceAS || self == .bgpSourcePeerAS }

    /// That packets go to, or come from.
    fileprivate func router(_ facts: SampleFacts, _ header: RawSpan) -> MACAddress? {
        isOfSource ? facts.stack.macSource(in: header) : facts.stack.macDestination(in: header)
    }

    fileprivate func address(_ facts: SampleFacts, _ header: RawSpan) -> IPAddress? {
        isOfSource ? facts.source(in: header) : facts.destination(in: header)
    }
}

extension SampleFacts {
    @inline(never)
    func readLearned(_ attribute: RoutingAttribute, _ header: RawSpan, _ text: inout FixedBytes) -> Value {
        guard let address = attribute.address(self, header) else { return .null }
        return routes?.read(for: agent) { source in
            if attribute == .bgpAS { return .number(source.system) }
            guard let view = source.view(for: address),
                let match = source.match(address, in: view, over: attribute.router(self, header))
            else { return .null }
            if attribute == .sourcePrefix || attribute == .destinationPrefix {
                return .prefix(of: address, length: UInt32(match.length))
            }
            return text.append(attribute, of: view.reading(match), view, own: source.system)
        } ?? .null
    }
}

extension FixedBytes {
    fileprivate mutating func append(
        _ attribute: RoutingAttribute, of route: RouteReading, _ view: RouteView, own: UInt32?
    ) -> Value {
        let first = route.path.first.map(view.word)
        let last = route.path.last.map(view.word)
        let start = count
        let hasOrigin = last != LearnedRoute.noOrigin
        switch attribute {
        // Without a path the address is in the router's own autonomous system.
        case .bgpSourceAS, .bgpDestinationAS: return hasOrigin ? .number(last ?? own) : .null
        case .bgpSourcePeerAS, .bgpDestinationPeerAS: return .number(first)
        case .bgpNextHop: return .address(route.nextHop)
        case .bgpLocalPreference: return .number(route.localPreference)
        case .bgpPath:
            for place in route.path.dropLast(hasOrigin ? 0 : 1) {
                if place > route.path.lowerBound { append(UInt8(ascii: "-")) }
                appendDecimal(UInt64(view.word(place)))
            }
        case .bgpCommunities:
            for place in route.communities {
                if place > route.communities.lowerBound { append(UInt8(ascii: "-")) }
                appendCommunity(view.word(place))
            }
        default: return .null
        }
        return count == start ? .null : .text(from: start, in: self)
    }
}
