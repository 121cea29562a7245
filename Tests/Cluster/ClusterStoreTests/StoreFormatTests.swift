// The format version in each kind of store.

import ClusterLeadership
import ClusterStore
import DataFiles
import Logging
import Testing

struct StoreFormatTests {
    private let newer: [UInt8] = Array("\(FormatVersion.current + 1)\n".utf8)

    private func waitForVersion(in store: any ClusterStore) async -> StoredValue? {
        for await case .value(let stored?) in store.watch(FormatVersion.name) { return stored }
        return nil
    }

    @Test(arguments: StoreKind.testable)
    func theVersionIsRecordedUntilItIsRaised(kind: StoreKind) async throws {
        let plant: any Plant = try await kind.plant()
        defer { withExtendedLifetime(plant) {} }
        let store: any ClusterStore = try plant.store(time: .patient)
        #expect(try await !store.checkFormat())
        async let refusal: StoreFault? = store.followFormat()
        let stored: StoredValue = try #require(await waitForVersion(in: store))
        #expect(stored.bytes == FormatVersion.bytes)
        #expect(try await store.checkFormat())

        _ = try await store.write(FormatVersion.name, newer, expecting: stored.revision)
        let fault: StoreFault = try #require(await refusal)
        #expect(fault.reason == .unsupportedFormat)
        #expect(fault.message.hasPrefix("\(store.title) has format version \(FormatVersion.current + 1),"))
        #expect(try await store.read(FormatVersion.name)?.bytes == newer)
        await store.close()
    }

    @Test func aCorruptFileIsAnUnreadableVersion() async throws {
        let plant = try FilePlant()
        defer { withExtendedLifetime(plant) {} }
        try plant.scratch.write("\(FormatVersion.name).value", "1")
        let store: any ClusterStore = try plant.store(time: .patient)
        await expectFault(.unsupportedFormat) { () throws(StoreFault) in
            try await store.checkFormatIfAvailable(time: .patient)
        }
    }

    @Test func theDefinitionsOfANewerStoreAreNotRead() async throws {
        let plant = try FilePlant()
        defer { withExtendedLifetime(plant) {} }
        let store: any ClusterStore = try plant.store(time: .patient)
        _ = try await store.write("definitions", Array("{}".utf8), expecting: nil)
        _ = try await store.write(FormatVersion.name, newer, expecting: nil)
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let definitions = ClusterDefinitions(store: ReservingStore(store, logger: logger), logger: logger)
        await expectFault(.unsupportedFormat) { () throws(StoreFault) in try await definitions.read() }
        await #expect(throws: StoreError.self) { try await definitions.loadKept(reservedMetricNames: []) }
    }
}
