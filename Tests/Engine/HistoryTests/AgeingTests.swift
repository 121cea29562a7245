// An old server is like a young one: with ever new addresses and ports, and a restart each day, nothing grows.

import Bytes
import DataFiles
import DatagramBuilding
import Definitions
import Glibc
import HostLocation
import Labels
import Logging
import SFlow
import Testing
import Wire

@testable import Facts
@testable import History
@testable import HistoryStorage

/// The history, the directory of hosts and the dated facts, maintained as by the monitors. Each hour, a switch replaces
/// its port, and the host at that port its address.
private final class AgeingServer {
    private(set) var now = start
    private(set) var hosts = HostTable()
    private(set) var facts = FactRecorder()
    private let path = "/dev/shm/weir-ageing-\(UInt64.random(in: 0 ... .max))"
    private var process: (history: RecordedHistory, writer: SegmentWriter)?
    private var retention = Retention(period: AgeingServer.period)

    static let period = 6 * hour
    static let agent = IPAddress(v4: 0x0A00_0001)
    private static let step = hour / 12

    deinit { removeDirectory(path) }

    static func port(at time: Int64) -> UInt32 { UInt32((time - start) / hour + 1) }
    static func address(at time: Int64) -> IPAddress {
        IPAddress(v6High: 0x2001_0DB8 << 32, low: UInt64(port(at: time)))
    }

    /// What must not grow, by its name.
    func sizes() throws -> [String: Int] {
        func fileSize(_ name: String) -> Int {
            var status = stat()
            return stat("\(path)/\(name)", &status) == 0 ? status.st_size : 0
        }
        return [
            "history in memory": try #require(process).history.store.bytes,
            "files": fileNames(in: path).count,
            "bytes on disk": fileNames(in: path).map(fileSize).reduce(0, +),
            "observations of hosts": hosts.observations.count,
            "facts in memory": facts.log.byteCount,
            "hosts with a past": facts.accessPorts.candidates(since: 0).count,
        ]
    }

    /// No process lives for an entire day.
    func runForADay() async throws {
        try restart()
        for _ in 1..<day / Self.step {
            now += Self.step
            try receive()
            if (now - start) % (hour / 2) == 0 { try await maintain() }
        }
        now += Self.step
    }

    private func restart() throws {
        process?.writer.flush(isLast: true)
        process = nil
        let history = RecordedHistory()
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let writer = try SegmentWriter(
            path: path, bytesMax: 1 << 30, writesPayload: false, store: history.store, logger: logger)
        history.store.beginOwnershipOfAllShards()
        process = (history, writer)
        retention = Retention(period: Self.period)
        hosts = HostTable()
        let pages = try history.store.factPages.map { try FactLog(wireBytes: $0.contents ?? []) }
        facts = FactRecorder(pages.reduce(into: FactLog()) { $0.merge($1) })
    }

    private func receive() throws {
        let history = try #require(process).history
        let (number, port) = (UInt32((now - start) / second), Self.port(at: now))
        let sample = Framed.packet(number, DataSource(classNumber: 0, index: port), from: port, to: port + 1)
        history.recorder.clock.note(announced: now)
        history.ingest(Datagram(agent: Self.agent, sequence: number, uptime: 1000 * number, [sample]).bytes, at: now)
    }

    private func maintain() async throws {
        let (history, writer) = try #require(process)
        let expiry = retention.apply(to: history.store, now: now, monotonic: now)
        let coordinator = RecordedHistory.coordinator([history], now: now)
        let retentionStart = try await coordinator.retentionStart()
        hosts.removeExpired(at: now, retentionStart: retentionStart)
        observe()
        if facts.isExpiryDue(at: now) {
            let oldest = try await coordinator.oldestTime()
            let horizon = facts.expiryHorizon(oldestTime: oldest, at: now)
            _ = facts.takeUnsaved()
            facts.replaceSaved(by: facts.log.compacted(horizon: horizon, now: now), horizon: horizon)
        }
        _ = facts.takeUnsaved()
        guard (now - start) % (4 * hour) == 4 * hour - hour / 2 else { return }
        if facts.hasHostChanges(before: retentionStart) {
            facts.replaceSaved(by: facts.log.expiringHosts(before: retentionStart), horizon: retentionStart)
        }
        history.store.changeFactPages(
            adding: [FactPage(facts.log.wireBytes, isJournal: false)], removing: history.store.factPages.map(\.id))
        writer.flush(expiry: expiry)
    }

    private func observe() {
        let port = Self.port(at: now)
        var key = HostObservation.Key(mac: MACAddress(2), agent: Self.agent, source: port)
        key.address = Self.address(at: now)
        hosts.add([HostObservation(key, at: now)])
        var ports = AccessPorts()
        for address in hosts.observations.addresses {
            ports[address] = LabelTable.AccessPort(agent: Self.agent, ifIndex: UInt32(address.low))
        }
        facts.record(accessPorts: ports, at: now)

        var device = LabeledDevice(agent: Self.agent, names: ["leaf1"])
        device.ports[port, default: .init()].names = ["veth\(port)"]
        device.ports[port]?.labels = ["kind": "virtual"]
        var observed = ObservedDevice(device)
        observed.isComplete = true
        observed.lags[port] = .some(nil)
        facts.record(observed, at: now)
    }
}

@Test func anOldServerHasStoppedGrowing() async throws {
    let server = AgeingServer()
    for _ in 0..<7 { try await server.runForADay() }
    let young = try server.sizes()
    for _ in 0..<14 { try await server.runForADay() }
    for (name, size) in try server.sizes() {
        // Larger numbers have more digits.
        #expect(size > 0 && size <= young[name, default: 0] * 11 / 10, "\(name) after one week: \(young)")
    }

    let (now, period, log) = (server.now, AgeingServer.period, server.facts.log)
    let recent = server.facts.accessPorts.candidates(since: now - hour)
    #expect((1...3).contains(recent.count), "a recent query reads only the hosts that have changed since")
    #expect(server.hosts.observations.addresses.min() == AgeingServer.address(at: now - period - hour))
    let recorded = IPAddress.hostPartitions.flatMap { log[$0][.accessPort].items.keys }.compactMap { IPAddress($0) }
    #expect(try #require(recorded.min()) >= AgeingServer.address(at: now - 2 * period - 2 * hour))
    #expect(recorded.contains(AgeingServer.address(at: now - period)))
    let ports = log[AgeingServer.agent][.names].ports.keys
    #expect(try #require(ports.min()) >= AgeingServer.port(at: now - period - 5 * day))
    #expect(ports.contains(AgeingServer.port(at: now - period)))
}
