// A real etcd that is paused, killed, disconnected and compacted.

@testable import ClusterStore
import Bytes
import Clocks
import FairWaiting
import Foundation
import Testing

@Suite(.serialized, .enabled(if: StoreKind.hasEtcd, "etcd not found (Debian package etcd-server): skipped"))
struct EtcdStoreTests {
    @Test func aPausedStoreEndsTheTenureInTime() async throws {
        let plant = try await EtcdPlant(memberCount: 1)
        let contest = Contest()
        let stores = try (0..<2).map { _ in try plant.store(time: .machine) }
        let tasks = [contest.join("ada", stores[0]), contest.join("bob", stores[1])]
        let seen = Collected<StoreUpdate>()
        let watch = Task { for await update in stores[0].watch("map") { seen.append(update) } }
        let (leader, _) = try await contest.agreement("the first")
        // On a busy machine, the store may have been too slow once before.
        let before = try await eventually("the watch starts") { () -> Int? in
            let updates = seen.all
            return updates.last == .value(nil) ? updates.count : nil
        }

        try await plant.members[0].pause()
        // The lease lasts for 3 s from the last renewal, so at most 3 s from here.
        try await eventually("the leader gives up", seconds: 2.9) { contest.isUnknown(leader) }
        try await eventually("the watch says so", seconds: 15) { if case .unavailable? = seen.all.last { true } else { false } }
        plant.members[0].signal(SIGCONT)
        _ = try await contest.agreement("the store is back")
        try await eventually("the watch goes on") { seen.all.count >= before + 2 }
        guard case .unavailable = seen.all[before] else { throw Late(what: "\(seen.all)") }
        #expect(seen.all[before + 1] == .value(nil))
        contest.check()
        watch.cancel()
        for task in tasks { task.cancel() }
        for task in tasks { await task.value }
        for store in stores { await store.close() }
    }

    @Test func theDeathOfEtcdsLeaderLosesNoWrite() async throws {
        let plant = try await EtcdPlant(memberCount: 3)
        let store = try plant.store(time: .fair)
        let contest = Contest()
        let candidates = try ["ada", "bob"].map { name in contest.join(name, try plant.store(time: .machine)) }
        _ = try await contest.agreement("the first")
        let chief = try await eventually("etcd has a leader") { () -> Int? in
            let statuses = try await plant.endpoints.asyncMap { try await plant.call("/v3/maintenance/status", "{}", endpoint: $0) }
            return statuses.firstIndex { ($0["header"] as? [String: Any])?["member_id"] as? String == $0["leader"] as? String }
        }
        var revision: Revision?
        for number in 1...60 {
            if number == 20 { plant.members[chief].signal(SIGKILL) }
            let started = FairTime.now
            revision = try await store.write("count", Array("\(number)".utf8), expecting: revision)
            // The last attempt begins within 5 s and lasts for at most 1 s; waiting for a single member would take 7 s.
            #expect(FairTime.now - started < .milliseconds(6500))
        }
        #expect(try await store.read("count")?.bytes == Array("60".utf8))
        // Each number appears once: nothing was written twice.
        let version = try await eventually("etcd responds") { () -> String? in
            let answer = try await plant.call(
                "/v3/kv/range", #"{"key":"\#(Base64.text(Array("/weir/test/count".utf8)))"}"#,
                endpoint: plant.endpoints[(chief + 1) % 3])
            return (answer["kvs"] as? [[String: Any]])?.first?["version"] as? String
        }
        #expect(version == "60")
        _ = try await contest.agreement("after etcd has another leader")
        contest.check()
        for task in candidates { task.cancel() }
        for task in candidates { await task.value }
        await store.close()
    }

    @Test func aLeaderThatIsCutOffStopsBeforeAnotherStarts() async throws {
        let plant = try await EtcdPlant(memberCount: 3)
        let contest = Contest()
        let lonely = try plant.store(time: .machine, endpoints: [plant.endpoints[0]])
        let ada = contest.join("ada", lonely)
        _ = try await contest.agreement("ada alone")
        let bob = contest.join("bob", try plant.store(time: .machine, endpoints: Array(plant.endpoints[1...])))
        _ = try await contest.agreement("ada with bob")
        try await plant.members[0].pause()
        // etcd itself may have lost its leader. It then restarts leases, which can take longer than ours last.
        let term = try await eventually("bob leads", seconds: 9) { () -> Int64? in
            if case .leading(let term)? = contest.latest("bob") { term } else { nil }
        }
        try await eventually("ada gives up") { contest.isUnknown("ada") }
        plant.members[0].signal(SIGCONT)
        #expect(try await contest.agreement("both again").leader == "bob" || contest.hasExpired(term: term))
        contest.check()
        for task in [ada, bob] {
            task.cancel()
            await task.value
        }
    }

    @Test func aWatchSurvivesCompaction() async throws {
        let plant = try await EtcdPlant(memberCount: 1)
        let store = try plant.store(time: .patient)
        var revision: Revision?
        for number in 0..<20 { revision = try await store.write("map", [UInt8(number)], expecting: revision) }
        let last = try #require(revision)
        _ = try await plant.call("/v3/kv/compaction", #"{"revision":"\#(last)","physical":true}"#)
        // A watch from a revision that has been compacted reports a change at once, instead of waiting for one.
        let web = try StoreClient(authoritiesFile: nil, time: .machine)
        let gateway = EtcdGateway(
            web: web, login: nil, endpoints: Endpoints(plant.endpoints), deadline: .seconds(1),
            repeated: Persistence(patience: .zero, pause: .zero, time: .machine))
        try await JobClock.machine.limit("the notice", to: .seconds(60)) { () throws(StoreFault) in
            try await gateway.awaitChange("/weir/test/map", after: 2)
        }
        web.close()
        await store.close()
    }

    @Test func withoutQuorumNothingIsSaidToBeWritten() async throws {
        let plant = try await EtcdPlant(memberCount: 3)
        let store = try plant.store(time: .machine), patient = try plant.store(time: .patient)
        let revision = try await patient.write("map", [1], expecting: nil)
        await patient.close()
        for member in plant.members.prefix(2) { try await member.pause() }
        do throws(StoreFault) {
            _ = try await store.write("map", [2], expecting: revision)
            Issue.record("written by a minority")
        } catch {
            #expect([.timeout, .unreachable].contains(error.reason), "\(error)")
        }
        for member in plant.members.prefix(2) { member.signal(SIGCONT) }
        try await eventually("the store is back", seconds: 20) { (try? await store.read("map")) != nil }
        await store.close()
    }

    @Test func certificatesAreChecked() async throws {
        let plant = try await EtcdPlant(memberCount: 1, isSecure: true)
        let store = try plant.store(time: .patient)
        let revision = try await store.write("map", [1], expecting: nil)
        #expect(try await store.read("map")?.revision == revision)
        await store.close()
        let careless = try EtcdStore(EtcdAddress(endpoints: plant.endpoints), prefix: "/weir/test/", time: .lenient)
        await expectFault(.unreachable) { () throws(StoreFault) in try await careless.read("map") }
        await careless.close()
        let scratch = try Scratch()
        try scratch.write("empty.pem", "no certificate")
        #expect(throws: StoreFault.self) {
            try EtcdStore(EtcdAddress(endpoints: plant.endpoints, authoritiesFile: scratch.path + "/empty.pem"), prefix: "/")
        }
    }

    @Test func tooLargeIsTold() async throws {
        let plant = try await EtcdPlant(memberCount: 1)
        let store = try plant.store(time: .patient)
        let mostBytes = [UInt8](repeating: 7, count: 1 << 20)
        _ = try await store.write("map", mostBytes, expecting: nil)
        #expect(try await store.read("map")?.bytes == mostBytes)
        await expectFault(.tooLarge) { () throws(StoreFault) in try await store.write("map", mostBytes + [7], expecting: nil) }
        await store.close()
    }
}
