// Whose ports a poll reads when all switches of a large fabric change at once.

import AgentRecords
import Bytes
import FabricHealth
import Testing
import Wire

@testable import Monitors

@Suite struct ReadScheduleTests {
    private static let switchCount = 4_000
    private var schedule = ReadSchedule()
    private var areAgentsNew = false
    private var framesFirst: Set<IPAddress> = []
    private var compared: Set<IPAddress> = []
    private var reportingCount = Self.switchCount

    /// Returns the agents that one poll reads, if all have this revision.
    private mutating func poll(ports: UInt8 = 0, hosts: UInt8 = 0, links: UInt8 = 0) throws -> Set<IPAddress> {
        let revision = try DeviceRevision(wireBytes: [ports, hosts, links])
        let devices = (1...UInt32(reportingCount)).map { number in
            var device = DeviceState(agent: IPAddress(v4: number), firstArrival: 0, lastArrival: 0, pollingInterval: 0)
            device.revision = revision
            return device
        }
        let agents = devices.map(\.agent)
        compared.formUnion(schedule.nextCompared(among: agents, problems: [], roundSeconds: 300))
        let selection = schedule.select(changed: Set(agents), among: devices) { [areAgentsNew] _ in areAgentsNew }
        let selected = Set(selection.complete)
        framesFirst = selection.framesFirst
        var reading = FabricReading(agents: devices)
        reading.devices = devices.filter { selected.contains($0.agent) || selection.framesFirst.contains($0.agent) }
        schedule.note(reading)
        return selected
    }

    @Test mutating func evidenceOfLinksNeverWaits() throws {
        let counts = try (0..<5).map { try poll(links: $0).count }
        #expect(counts.allSatisfy { $0 == Self.switchCount })
    }

    @Test mutating func newAgentsTakeTurnsWhileTheirFramesAreRead() throws {
        areAgentsNew = true
        _ = try poll()
        var read: Set<IPAddress> = []
        for revision: UInt8 in 1...8 {
            let turn = try poll(ports: revision, links: revision)
            #expect(turn.count == Self.switchCount / 8 && turn.union(framesFirst).count == Self.switchCount)
            read.formUnion(turn)
        }
        #expect(read.count == Self.switchCount)
    }

    @Test mutating func establishedAgentsAreComparedWhileNewOnesAreRead() throws {
        reportingCount = 1
        for _ in 0..<100 { _ = try poll() }
        reportingCount = Self.switchCount
        areAgentsNew = true
        for revision: UInt8 in 0...1 { _ = try poll(ports: revision, links: revision) }
        compared = []
        for revision: UInt8 in 2...5 { _ = try poll(ports: revision, links: revision) }
        #expect(schedule.isReadingNewAgents && compared == [IPAddress(v4: 1)])
    }

    @Test(arguments: [false, true]) mutating func otherChangesTakeTurns(ofHosts: Bool) throws {
        _ = try poll()
        let turns = try (1...4).map { try ofHosts ? poll(hosts: $0) : poll(ports: $0) }
        #expect(turns.allSatisfy { $0.count < Self.switchCount / 3 })
        #expect(Set(turns.joined()).count == Self.switchCount)
        #expect(schedule.isCatchingUp == !ofHosts)
    }
}
