// Decides which switches are silent. Silence counts only for time in which Weir could have heard the switch, and ends
// only with a datagram.

internal import AgentCoverage
package import AgentRecords
package import Bytes

package struct Liveness: Sendable {
    package struct Contact: Sendable {
        package internal(set) var lastArrival: Int64
        /// The first datagram after the last interruption, whether the agent's or Weir's.
        package internal(set) var heardSince: Int64
        /// The same, but only for interruptions in which a poll of this agent may have been missed.
        package internal(set) var gapEnd = Int64.min
        /// The last time at which its shard was missing, or nobody at all was heard.
        package internal(set) var unobservableUntil = Int64.min
        /// When it came back from silence or a reboot.
        package internal(set) var returned = Int64.min
        /// The longest polling interval that its shard has reported since a time, in which that was about the same.
        var interval: (length: Int64, since: Int64)
        var isPresent = true
        /// The longest time between two datagrams of an agent without counters.
        var longestPause: Int64 = 0
    }

    package var inventory = StoredInventory()
    /// The agents that shards have, and the switches of the inventory.
    package private(set) var contacts: [IPAddress: Contact] = [:]
    /// The arrival of the latest datagram from anywhere.
    package private(set) var newestArrival = Int64.min
    /// The last time at which datagrams of any agent may have been lost.
    package private(set) var listeningSince = Int64.min
    /// Since when the same ingest nodes are missing, while the others receive everything.
    package var partialOutageSince: Int64?

    /// Among at least this many switches, silence everywhere has a common cause near Weir.
    package static let quorum = 3

    package init() {}

    /// - Parameter isShardMissing: whether agents may be absent from `devices` although they are sending.
    package mutating func note(_ devices: [DeviceState], isShardMissing: Bool, at now: Int64) {
        let before = contacts
        let previous = min(newestArrival, now)
        contacts = Dictionary(minimumCapacity: devices.count)
        newestArrival = max(previous, devices.map { min($0.lastArrival, now) }.max() ?? .min)
        listeningSince = min(listeningSince, now)
        for device in devices { note(device, before[device.agent], at: now) }
        let intervals = inventory.switches.map { (agent: $0, interval: $1.pollingInterval) }
        for (agent, interval) in intervals {
            if contacts[agent] == nil, let record = inventory.switches[agent] {
                var contact =
                    before[agent]
                    ?? Contact(
                        lastArrival: record.lastSeen, heardSince: now, unobservableUntil: now, interval: (0, now))
                contact.isPresent = false
                // The clock may have been set back.
                contact.lastArrival = min(contact.lastArrival, now)
                contact.unobservableUntil = isShardMissing ? now : min(contact.unobservableUntil, now)
                contacts[agent] = contact
            }
            // A poll that was due while nobody was heard does not count. This applies once, or an idle network would
            // hide its silence forever.
            if previous > .min, newestArrival - previous > interval, let contact = contacts[agent],
                contact.unobservableUntil <= contact.lastArrival + interval, contact.lastArrival <= previous
            {
                // A gap of about one interval is normal in an idle network, but may also have swallowed two polls.
                let isLong = newestArrival - previous > interval / 4 * 5 + 2 * Nanoseconds.second
                contacts[agent]?.unobservableUntil = isLong ? newestArrival : contact.lastArrival + interval
            }
        }
    }

    private mutating func note(_ device: DeviceState, _ known: Contact?, at now: Int64) {
        let arrival = device.lastArrival
        // A whole record is expensive to copy.
        let record = inventory.switches[device.agent].map {
            (pollingInterval: $0.pollingInterval, returned: $0.returned, isSilent: $0.isSilent, lastSeen: $0.lastSeen)
        }
        var contact =
            known
            ?? Contact(
                lastArrival: arrival, heardSince: device.firstArrival, interval: (device.pollingInterval, arrival))
        let usual = record?.pollingInterval ?? contact.interval.length
        if usual > 0 && arrival - contact.lastArrival > silenceLimit(usual) { contact.heardSince = arrival }
        if contact.lastArrival <= listeningSince { contact.heardSince = arrival }
        contact.heardSince = min(arrival, max(contact.heardSince, device.firstArrival))
        if known == nil || arrival - contact.lastArrival > usual + usual / 4 { contact.gapEnd = contact.heardSince }
        contact.gapEnd = min(contact.gapEnd, arrival)
        contact.unobservableUntil = min(contact.unobservableUntil, now)
        contact.returned = min(max(contact.returned, record?.returned ?? .min), now)
        if device.pollingInterval == 0 {
            // An outage must not hide the next one, so a pause raises a known interval only step by step.
            let pauseMax = record.map { $0.pollingInterval / 4 } ?? .max
            let pause = known == nil ? 0 : arrival - max(contact.lastArrival, listeningSince, contact.unobservableUntil)
            contact.longestPause = max(contact.longestPause, min(pause, pauseMax))
        }
        contact.lastArrival = arrival
        contact.isPresent = true
        if abs(device.pollingInterval - contact.interval.length) > contact.interval.length / 4
            || arrival < contact.interval.since
        {
            contact.interval = (device.pollingInterval, arrival)
        }
        contact.interval.length = max(contact.interval.length, device.pollingInterval)
        // The switch has rebooted, perhaps too quickly to be silent. Its links get a grace period only once in the
        // period in which flaps are counted, or repeated resets would hide their faults forever.
        let rebootSpacing = max(PortFaults.transitionLifetime, silenceLimit(usual))
        for index in device.ports.indices where device.ports[index].counters.wasReset {
            let poll = device.ports[index].counters
            let time = poll.status == .up ? poll.polled : poll.statusSince
            if time > contact.returned + rebootSpacing, time <= now { contact.returned = time }
        }
        defer { contacts[device.agent] = contact }
        guard let record else { return }
        // Stored times have whole milliseconds.
        if record.isSilent, abs(arrival - record.lastSeen) >= 1_000_000, now - arrival <= silenceLimit(usual) {
            contact.returned = arrival
            inventory.change(device.agent) { $0.isSilent = false }
        }
        if contact.returned > 0, contact.returned != record.returned {
            inventory.change(device.agent) { $0.returned = contact.returned }
        }
        if inventory.switches[device.agent]?.isSilent == false { inventory.note(arrival: arrival, from: device.agent) }
        if device.sendsOnlySamples {
            let interval = SilenceRule.interval(longestPause: contact.longestPause)
            if interval > usual { inventory.change(device.agent, isUrgent: false) { $0.pollingInterval = interval } }
        }
        // An outage lengthens the interval that a shard measures, and a burst of status changes shortens it.
        let (length, since) = contact.interval
        let isLonger = device.pollingInterval > usual + usual / 4
        guard length > 0, arrival - since > (isLonger ? 4 * length : max(length, usual) / 2 * 3) else { return }
        if isLonger || length < usual - usual / 10 {
            inventory.change(device.agent) { $0.pollingInterval = length }
        }
        contact.interval = (device.pollingInterval, arrival)
    }

    /// Called whenever datagrams of any agent may have been lost.
    package mutating func interrupt(at now: Int64) { listeningSince = now }

    /// - Parameter isolated: the switches whose neighbors report all links to them down.
    package mutating func findSilentSwitches(isolated: Set<IPAddress>, at now: Int64) {
        let reporting = inventory.switches.compactMap { $1.isSilent ? nil : (agent: $0, interval: $1.pollingInterval) }
        // Datagrams are processed in order, so those of others prove that the switch's are not waiting in a queue.
        let heardUntil = reporting.count < Liveness.quorum ? now : newestArrival
        for (agent, interval) in reporting {
            guard let contact = contacts[agent] else { continue }
            // A missing ingest node does not explain a silent switch that was heard without it, or that its neighbors
            // have lost too.
            let unaffected = partialOutageSince.flatMap {
                contact.lastArrival - 5 * Nanoseconds.second > $0 || isolated.contains(agent) ? $0 : nil
            }
            let since = max(contact.lastArrival, contact.unobservableUntil, unaffected ?? listeningSince)
            // A switch that seemed silent may have a longer interval now. Otherwise a longer one means that datagrams
            // were lost.
            let hasReturned = contact.returned > contact.lastArrival - 6 * contact.interval.length
            if heardUntil > since,
                heardUntil - since
                    > silenceLimit(max(interval, hasReturned ? contact.interval.length : 0))
            {
                inventory.change(agent) { $0.isSilent = true }
            }
        }
    }

    /// The polling intervals of the switches that are expected to report, the shortest first.
    package var expectedIntervals: [Int64] {
        inventory.switches.values.filter { !$0.isSilent }.map(\.pollingInterval).ordered()
    }

    /// Number of switches that are expected to report, and have not done so since a time.
    /// - Parameter now: if set, only those count that have missed two polls.
    package func unheardCount(since time: Int64, overdueAt now: Int64? = nil) -> Int {
        inventory.switches.count { agent, record in
            let arrival = contacts[agent]?.lastArrival ?? record.lastSeen
            return !record.isSilent && arrival <= time
                && now.map { $0 - arrival > silenceLimit(record.pollingInterval) } ?? true
        }
    }

    /// The switches that have just missed a poll, and may be falling silent.
    package func lateSwitches(at now: Int64) -> [IPAddress] {
        inventory.switches.compactMap { agent, record in
            let silence = now - (contacts[agent]?.lastArrival ?? record.lastSeen)
            let isLate = silence > record.pollingInterval && silence < 2 * silenceLimit(record.pollingInterval)
            return isLate ? agent : nil
        }
    }

    package func isSilent(_ agent: IPAddress) -> Bool { inventory.switches[agent]?.isSilent ?? false }

    /// The silent switches, and all other agents that have missed two polls: servers, and switches whose silence may
    /// have its cause near Weir. In ascending order.
    package func unheardAgents(at now: Int64) -> [IPAddress] {
        contacts.compactMap { agent, contact in
            let interval = max(pollingInterval(agent), contact.interval.length)
            let limit = interval > 0 ? silenceLimit(interval) : SilenceRule.defaultLimit
            let isOverdue = contact.isPresent && now - contact.lastArrival > limit
            return isOverdue || isSilent(agent) ? agent : nil
        }.ordered()
    }

    package func isReporting(_ agent: IPAddress, at now: Int64) -> Bool {
        heard(agent).map { now - $0.upperBound <= silenceLimit(pollingInterval(agent)) } ?? false
    }

    /// Whether an agent is heard, and has been for long enough to poll all its ports. True for one that sends no
    /// counters.
    package func hasLatestPolls(of agent: IPAddress, at now: Int64) -> Bool {
        let interval = pollingInterval(agent)
        guard interval > 0 else { return true }
        guard let contact = contacts[agent], contact.isPresent else { return false }
        return now - contact.lastArrival <= interval + 5 * Nanoseconds.second
            && contact.lastArrival - interval >= contact.gapEnd
    }

    /// 0 if it is unknown.
    package func pollingInterval(_ agent: IPAddress) -> Int64 {
        inventory.switches[agent]?.pollingInterval ?? contacts[agent]?.interval.length ?? 0
    }

    /// The time in which an agent reports an event at all its ports, allowing for cached counters and late datagrams.
    package func pollingCycle(_ agent: IPAddress) -> Int64 { pollingInterval(agent) / 2 * 3 }

    /// A fault that returns within this time is the same fault: 150 seconds with the usual polls every 20.
    package func recurrenceTime(_ agent: IPAddress) -> Int64 {
        min(5 * pollingInterval(agent) + 50 * Nanoseconds.second, 12 * pollingInterval(agent))
    }

    /// The latest period in which an agent was heard without interruption; nil if no shard has the agent.
    package func heard(_ agent: IPAddress) -> ClosedRange<Int64>? {
        contacts[agent].flatMap { $0.isPresent ? $0.heardSince...$0.lastArrival : nil }
    }

    /// Why a switch has left the inventory, if it did so lately.
    package func retirement(of agent: IPAddress) -> String? { inventory.retired[agent]?.reason }
}
