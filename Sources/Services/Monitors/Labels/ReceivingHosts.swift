// The access ports of the hosts that the directory lacks, because only packets to them were sampled.

internal import Bytes
internal import Clocks
internal import FabricHealth
internal import HostLocation
internal import Labels

struct ReceivingHosts {
    private var found: [IPAddress: (port: HostPort, time: Int64)] = [:]
    private var readUntil: Int64 = 0
    private var nextSearch = ContinuousClock.now
    /// Whether the last search was expensive and found no host.
    private var wasWasted = false

    /// Unit of both: nanoseconds.
    private static let window: Int64 = 300_000_000_000
    /// A host is then located again, because it may have moved.
    private static let lifetime: Int64 = 3_600_000_000_000
    /// After a wasted search, the next one reads only this much. After two, it also waits for an entire window, because
    /// most of its cost is per port and host.
    private static let shortWindow = Duration.seconds(75)
    /// A search that takes longer is expensive.
    private static let cheapTimeMax = Duration.milliseconds(150)
    private static let hostsMax = 500_000
    /// Searches take at most one part in so many of the time.
    private static let pauseFactor = 200
    private static let pauses = Duration.seconds(5)...Duration.seconds(120)

    subscript(address: IPAddress) -> LabelTable.AccessPort? {
        found[address].map { LabelTable.AccessPort(agent: $0.port.agent, ifIndex: $0.port.ifIndex) }
    }

    /// An address has the labels of its port, so each host is reported only until it is found.
    /// - Returns: the addresses whose ports have changed.
    mutating func update(by search: DeliverySearch, except located: AccessPorts, at now: Int64) async -> [IPAddress] {
        let begin = ContinuousClock.now
        guard nextSearch <= begin, now > 0, now != readUntil else { return [] }
        let wasLastWasted = wasWasted
        defer {
            let pause = min(
                max(begin.duration(to: .now) * Self.pauseFactor, Self.pauses.lowerBound), Self.pauses.upperBound)
            nextSearch = .now + (wasWasted && wasLastWasted ? .nanoseconds(Self.window) : pause)
        }
        let window = wasWasted ? Self.shortWindow.nanoseconds : Self.window
        let start = max(0, now - window, readUntil < now ? readUntil : 0)
        // After an error, the next search reads these times again.
        guard let attachments = try? await search.unlabeledAttachments(in: start..<now + 1, except: located) else {
            return []
        }
        readUntil = now
        wasWasted = attachments.isEmpty && begin.duration(to: .now) > Self.cheapTimeMax
        let survey: FabricSurvey = await search.survey()
        var changed = Array(
            found.filter { _, one in
                abs(now - one.time) > Self.lifetime
                    || survey.neighbor(of: one.port.agent, one.port.ifIndex) != nil
            }.keys)
        for address in changed { found[address] = nil }
        for one in attachments.reversed() where found.count < Self.hostsMax {
            guard let address = one.observation.key.address else { continue }
            found[address] = (one.port, now)
            changed.append(address)
        }
        return changed
    }
}
