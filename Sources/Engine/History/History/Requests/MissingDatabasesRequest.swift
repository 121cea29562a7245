// Asks the workers which address databases they lack. Each has its own files, and without them its samples have no
// country and no autonomous system.

package import FlowLanguage
internal import Wire

struct MissingDatabasesRequest: HistoryRequest {
    static let number: UInt8 = 82
    static let needsMemory: Bool = false

    /// - Returns: the raw value of `DefinitionInputs`.
    func respond(_ context: ScanContext) -> UInt32 {
        UInt32(DefinitionInputs.databases.subtracting(context.environment.addresses.loaded).rawValue)
    }

    func encode(into writer: inout WireWriter) {}
}

extension MissingDatabasesRequest {
    init(from reader: inout WireReader) throws(WireError) {}
}

extension HistoryCoordinator {
    /// By the name of a worker. Those that do not respond are left out.
    package func missingDatabases() async -> [String: DefinitionInputs] {
        await withTaskGroup(of: (name: String, missing: UInt32?).self) { group in
            for node in sources() where !node.isDeparting {
                guard let name = node.nodeName else { continue }
                group.addTask { (name, try? await node.respond(to: MissingDatabasesRequest())) }
            }
            return await group.reduce(into: [:]) { all, worker in
                all[worker.name] = worker.missing.map { DefinitionInputs(rawValue: UInt16(truncatingIfNeeded: $0)) }
            }
        }
    }
}
