// Secrets of definitions on Kubernetes: what the ConfigMaps reveal, and what happens when the key changes or is lost.

import ActiveDefinitions
import BGP
import Bytes
import Clocks
import Definitions
import Foundation
import Logging
import Synchronization
import Testing

@testable import ClusterLeadership
@testable import ClusterStore

@Suite struct EncryptionTests {
    /// A coordinator whose clock can skip ahead.
    private final class Coordinator: Sendable {
        let store: any ClusterStore
        let definitions: ClusterDefinitions
        private let clock = SkippingClock()

        init(_ api: FakeKubernetes) throws {
            store = try api.store(time: clock.time)
            let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
            definitions = ClusterDefinitions(store: ReservingStore(store, logger: logger), logger: logger)
        }

        @discardableResult func lead() async throws -> DefinitionSet {
            let loaded = try await definitions.loadKept(reservedMetricNames: [])
            #expect(loaded?.messages.isEmpty ?? true)
            return loaded?.set ?? .empty
        }

        func write(_ set: DefinitionSet) async throws { try await definitions.keep(set, kinds: []) }

        /// What the periodic tasks do after this time.
        func maintain(after seconds: Int) async throws {
            clock.skip(.seconds(seconds))
            _ = try await store.keyring?.current()
            await definitions.updateEncryption()
        }

        func warnings() async -> String {
            let (stream, continuation) = AsyncStream<[String]>.makeStream()
            let monitoring = Task { await definitions.monitorSecrets { continuation.yield($0) } }
            defer { monitoring.cancel() }
            return await stream.first { _ in true }?.joined() ?? ""
        }

        /// What the `view` role can read.
        func storedText() async throws -> String {
            String(decoding: try await DocumentReader("definitions", in: store).read()?.text ?? [], as: UTF8.self)
        }
    }

    private let api: FakeKubernetes
    private let original: DefinitionSet

    init() async throws {
        api = try await FakeKubernetes()
        original = try DefinitionSet.empty.adding(
            """
            {flows:{f:{value:'bytes'}},thresholds:{t:{metric:'f',value:1,notify:['pager']}},
             neighbors:{edge:{address:'198.51.100.1',as:65000,password:'s3cret'},open:{address:'198.51.100.2',as:65000}},
             routes:{r:{prefix:'203.0.113.7',nexthop:'198.51.100.66',neighbors:['edge']}},
             notifications:{pager:{url:'https://example.com/s3cret',key:'s3cret',format:'pagerduty'},log:{url:'udp://s3cret.example'}}}
            """)
    }

    /// A leader that has stored `original`, and the key in Base64.
    private func encryptedCluster() async throws -> (leader: Coordinator, key: String) {
        try await api.putSecret(key: nil)
        let leader = try Coordinator(api)
        try await leader.lead()
        try await leader.write(original)
        return (leader, Base64.text(try #require(await leader.store.keyring?.state?.key).material))
    }

    @Test func ciphertextIsAuthenticated() throws {
        let key = EncryptionKey.random()
        for text in ["a", "\u{80}\u{0}", String(repeating: "x", count: 32)] {
            #expect(key.decrypt(key.encrypt(text, context: "here"), context: "here") == text)
        }
        let ciphertext = key.encrypt("a", context: "here")
        let bytes = try #require(Base64.bytes(ciphertext))
        #expect(
            ciphertext != key.encrypt("a", context: "here")
                && ciphertext.count == key.encrypt("a longer one", context: "here").count)
        #expect(
            key.decrypt(ciphertext, context: "there") == nil
                && EncryptionKey.random().decrypt(ciphertext, context: "here") == nil)
        for index in bytes.indices {
            var changed = bytes
            changed[index] ^= 1
            #expect(key.decrypt(Base64.text(changed), context: "here") == nil)
            #expect(key.decrypt(Base64.text(Array(bytes[..<index])), context: "here") == nil)
        }
    }

    @Test func onlyCoordinatorsReadSecrets() async throws {
        let leader = try await encryptedCluster().leader
        let text = try await leader.storedText()
        #expect(!text.contains("s3cret") && text.contains("198.51.100.1"))
        #expect(try await Coordinator(api).lead() == original)
        #expect(try DefinitionSet.empty.adding(text: try await Coordinator(api).definitions.read() ?? []) == original)
        #expect(await leader.warnings() == "")
        // A copy of the stored text is not a valid file for `--define`.
        #expect(throws: DefinitionError.self) { try DefinitionSet.empty.adding(text) }
        // Only named definitions are encrypted.
        #expect(StoredSecrets.kinds.allSatisfy { !$0.isOnlyOne })

        try await leader.write(original.adding("{flows:{g:{value:'frames'}}}"))
        #expect(try await leader.storedText().prefix { $0 != "\n" } == text.prefix { $0 != "\n" })
    }

    @Test func simultaneousCoordinatorsAgreeOnTheKey() async throws {
        try await api.putSecret(key: nil)
        try await api.control(#"{"lost":1}"#)
        let stores = try (0..<4).map { _ in try api.store(time: .patient) }
        let keys = try await withThrowingTaskGroup { group in
            for store in stores { group.addTask { try await store.keyring?.refresh().key } }
            return try await group.reduce(into: Set<EncryptionKey?>()) { $0.insert($1) }
        }
        #expect(keys.count == 1 && !keys.contains(nil))
    }

    @Test(arguments: ["missing", "forbidden", "short"])
    func worksWithoutTheSecret(fault: String) async throws {
        if fault != "missing" { try await api.putSecret(key: fault == "short" ? "YWJj" : nil) }
        if fault == "forbidden" { try await api.control(#"{"forbidden":["secrets"]}"#) }
        let leader = try Coordinator(api)
        try await leader.lead()
        try await leader.write(original)
        #expect(try DefinitionSet.empty.adding(try await leader.storedText()) == original)
        #expect(await leader.warnings().contains("stored unencrypted"))

        try await api.control(#"{"forbidden":[]}"#)
        try await api.putSecret(key: nil)
        try await leader.maintain(after: 10)
        #expect(try await !leader.storedText().contains("s3cret"))
        #expect(await leader.warnings() == "")
    }

    @Test func aNewLeaderEncryptsSecretsThatAreInClearText() async throws {
        let former = try Coordinator(api)
        try await former.lead()
        try await former.write(original)
        try await api.putSecret(key: nil)
        let leader = try Coordinator(api)
        #expect(try await leader.lead() == original)
        try await leader.maintain(after: 0)
        #expect(try await !leader.storedText().contains("s3cret"))
        #expect(try await Coordinator(api).lead() == original)
    }

    @Test func runningLeaderSavesSecretsFromADeletedKey() async throws {
        let leader = try await encryptedCluster().leader
        try await api.control(#"{"failing":["secrets"]}"#)
        for _ in 0..<2 { try await leader.maintain(after: 3600) }
        #expect(try await !leader.storedText().contains("s3cret"), "an outage is not a deletion")

        try await api.control(#"{"failing":[]}"#)
        try await api.deleteSecret()
        try await leader.maintain(after: 10)
        #expect(try await !leader.storedText().contains("s3cret"), "the Secret may be being replaced")
        try await leader.maintain(after: 30)
        #expect(try await Coordinator(api).lead() == original)
    }

    @Test func emptyingTheSecretRotatesTheKey() async throws {
        let (leader, key) = try await encryptedCluster()
        try await api.putSecret(key: nil)
        try await leader.maintain(after: 10)
        #expect(try await !leader.storedText().contains("s3cret"))
        #expect(try await Coordinator(api).lead() == original)
        try await api.putSecret(key: key)
        #expect(try await Coordinator(api).lead() != original)
    }

    @Test(arguments: [false, true])
    func lostKeyLosesNoDefinition(isRecreated: Bool) async throws {
        let key = try await encryptedCluster().key
        if isRecreated { try await api.putSecret(key: nil) } else { try await api.deleteSecret() }
        let leader = try Coordinator(api)
        let loaded = try await leader.lead()
        for kind in DefinitionKind.allCases { #expect(loaded.json(of: kind) == original.json(of: kind)) }
        // A session must not come up without its password.
        #expect(loaded.neighbors["edge"]?.password != nil && loaded.neighbors["edge"]?.password != "s3cret")
        #expect(await leader.warnings().contains("neighbor edge, notification log, notification pager,"))
        await expectFault(.damaged) { () throws(StoreFault) in try await leader.definitions.read() }

        let change = "{flows:{g:{value:'frames'}},notifications:{log:{url:'udp://192.0.2.1'}}}"
        try await leader.write(loaded.adding(change))
        #expect(await leader.warnings().contains("neighbor edge, notification pager,"))

        try await api.putSecret(key: key)
        try await leader.maintain(after: 10)
        #expect(await leader.definitions.monitorSecrets { _ in })
        #expect(try await leader.lead() == original.adding(change))
        #expect(try await Coordinator(api).lead() == original.adding(change))
    }

    @Test func mailDestinationSurvivesALostKey() throws {
        let set = try DefinitionSet.empty.adding(
            "{notifications:{noc:{url:'smtps://s3cret.example',from:'a@b',to:'c@d',user:'me',password:'s3cret'}}}")
        let firstLine = try #require(StoredSecrets().encrypting(set, with: .random()).firstLine)
        #expect(!String(decoding: firstLine, as: UTF8.self).contains("s3cret"))
        let document = try StoredSecrets().decrypting(firstLine + Array("flows:{}}".utf8), with: []).document
        #expect(try DefinitionSet.empty.adding(text: document).json(of: .notification) == set.json(of: .notification))
    }

    @Test func skippedDefinitionsAreCounted() async throws {
        let leader = try Coordinator(api)
        let text = Array(#"{"version":1,"notifications":{"noc":{"format":"unknown"}}}"#.utf8)
        let writer = DocumentWriter("definitions", in: leader.store, replacing: nil)
        try await writer.write([DocumentPart(text)])
        _ = try await leader.definitions.loadKept(reservedMetricNames: [])
        #expect(await leader.definitions.damage() == ["cluster store": 1])
    }

    @Test(arguments: ["", "{}", "[],\n", "{},\n\"version\":1}", "{\"neighbors\":,\n"])
    func damagedFirstLine(rest: String) {
        #expect(throws: StoreFault.self) {
            try StoredSecrets().decrypting(Array("{\"encryptedSecrets\":\(rest)".utf8), with: [])
        }
    }
}

private final class SkippingClock: Sendable {
    private let skipped = Mutex(Duration.zero)

    func skip(_ duration: Duration) { skipped.withLock { $0 += duration } }

    var time: JobClock {
        JobClock(elapsed: { JobClock.patient.elapsed() + self.skipped.withLock { $0 } }, sleep: JobClock.patient.sleep)
    }
}

extension DefinitionSet {
    fileprivate func adding(_ document: String) throws -> DefinitionSet { try adding(text: Array(document.utf8)) }

    fileprivate func adding(text: [UInt8]) throws -> DefinitionSet {
        try applying(DefinitionDocument(text: text, sizeMax: text.count), reservedMetricNames: [])
    }
}

extension FakeKubernetes {
    private var secrets: String { url + "/api/v1/namespaces/plant/secrets" }

    fileprivate func deleteSecret() async throws {
        try await run("curl", "-s", "-m", "120", "-X", "DELETE", secrets + "/weir-test-encryption-key")
    }

    /// - Parameter key: in Base64; nil for the empty Secret of the manifests.
    fileprivate func putSecret(key: String?) async throws {
        try await deleteSecret()
        let data = key.map { #","data":{"key":"\#($0)"}"# } ?? ""
        let secret = #"{"apiVersion":"v1","kind":"Secret","metadata":{"name":"weir-test-encryption-key"}\#(data)}"#
        try await run("curl", "-s", "-f", "-m", "120", "-d", secret, secrets)
    }
}
