// The faults of `weir simulate` that need the campus network: its configuration, and the ground truth that it prints.

internal import Bytes
internal import Settings
internal import Simulator

extension CampusSimulator {
    /// The first kind in `--fault` that only this network has.
    static func firstKind(in settings: Settings) -> CampusEvent.Kind? { settings.fault.compactMap(kind).first }

    private static func kind(of text: String) -> CampusEvent.Kind? {
        CampusEvent.Kind(rawValue: String(text.prefix { $0 != ":" }))
    }

    /// - Parameter kind: the one that selected this network.
    init(_ settings: Settings, for kind: CampusEvent.Kind) throws {
        var configuration = FabricConfiguration()
        let unsupported: KeyValuePairs<String, Bool> = [
            "gpu": settings.gpu, "pods": settings.pods > 1, "attack": settings.attack != nil,
            "optics": settings.optics, "roce": settings.roce, "overlay": settings.overlay,
            "elephants": settings.elephants != configuration.elephants,
            "mice": settings.mice != configuration.micePerSecond, "lag": settings.lag != configuration.lagMembers,
        ]
        let conflicts = unsupported.filter(\.value).map(\.key) + settings.fault.filter { Self.kind(of: $0) == nil }
        if let name = conflicts.first { throw CommandError("\(kind.rawValue) and \(name) are mutually exclusive") }
        configuration.leaves = settings.leaves
        configuration.spines = settings.spines
        configuration.hostsPerLeaf = settings.hosts
        configuration.samplingRate = settings.rate
        configuration.pollingIntervalSeconds = settings.polling
        configuration.seed = UInt64(settings.seed)
        let events = try settings.fault.map { text in
            do { return try CampusEvent(text) } catch { throw CommandError("--fault \(text): \(error)") }
        }
        try self.init(configuration, events: events)
    }

    func truthText(epochMilliseconds: Int64) -> String {
        var text = "agents kind=\(agentKind.rawValue)\n"
        for event in eventTruth() {
            let times = [event.seconds.lowerBound, event.seconds.upperBound].map {
                epochMilliseconds + Int64($0) * 1000
            }
            let port = event.ports[0]
            text += "\(event.kind.isFault ? "fault" : "harmless") kind=\(event.kind.rawValue)"
            text += " begin=\(times[0]) end=\(times[1])"
            text += " node=\(port.node) agent=\(port.agent) port=\(port.name) ifindex=\(port.ifIndex)"
            for peer in event.ports.dropFirst() {
                text += " peer=\(peer.node) peerAgent=\(peer.agent) peerPort=\(peer.name) peerIfindex=\(peer.ifIndex)"
            }
            if let vlan = event.vlan { text += " vlan=\(vlan)" }
            if let destination = event.destination { text += " destination=\(destination)" }
            text += "\n"
        }
        return text
    }
}
