// Sends the table of `hostaddress:` to the processes that evaluate flows.

package import Bytes
internal import FlowLanguage
package import History
internal import Wire

/// A version of the table.
package struct PublishedAddresses: Sendable {
    package fileprivate(set) var table = PersistentDictionary<IPAddress, IPAddress>()
    /// Random, so that those of two leaders differ. Every process starts with this one.
    fileprivate var version: UInt64 = 0

    package init() {}
}

extension HistoryCoordinator {
    /// Sends the changes, or all of the table to a process that does not have the previous version. One that cannot be
    /// reached gets it with the next call.
    package func publish(
        _ table: PersistentDictionary<IPAddress, IPAddress>, after old: PublishedAddresses
    ) async -> PublishedAddresses {
        let changed = table.changedKeys(since: old.table)
        var new = old
        new.table = table
        if !changed.isEmpty { new.version = .random(in: 1 ... .max) }
        await withDiscardingTaskGroup { [new] group in
            for node in sources() {
                group.addTask {
                    guard (try? await node.send(changed, of: new, base: old.version)) == false else { return }
                    _ = try? await node.send(table.keys, of: new, base: nil)
                }
            }
        }
        return new
    }
}

extension HistorySource {
    fileprivate func send(_ keys: [IPAddress], of new: PublishedAddresses, base: UInt64?) async throws -> Bool {
        let changes = Dictionary(uniqueKeysWithValues: keys.map { ($0, new.table[$0] ?? $0) })
        return try await respond(to: PrimaryAddressesRequest(changes: changes, base: base, version: new.version))
    }
}

struct PrimaryAddressesRequest: HistoryRequest {
    let changes: [IPAddress: IPAddress]
    let base: UInt64?
    let version: UInt64

    static let number: UInt8 = 26
    static let needsMemory = false

    func respond(_ context: ScanContext) -> Bool {
        context.environment.primaryAddresses.apply(changes, to: base, giving: version)
    }
}

extension PrimaryAddressesRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(changes)
        writer.write(base)
        writer.write(version)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(changes: try reader.value(), base: try reader.value(UInt64?.self), version: try reader.value())
    }
}
