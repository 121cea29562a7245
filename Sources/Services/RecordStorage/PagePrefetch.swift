// Decodes the pages of a large `RecordStore` while another coordinator leads. A load still reads every page, but
// decodes only those that have changed since.

internal import Bytes
package import JSON

package actor PagePrefetch<Value: Sendable> {
    nonisolated let convert: @Sendable (JSONValue) -> Value
    private let prefix: String
    private let backend: RecordBackend
    private var pages: [String: (bytes: [UInt8], records: [DecodedRecord<Value>])] = [:]
    /// The keys that the current round has yet to read.
    private var pending: [String] = []
    private var stepsInRound = 0
    private var step: Task<Void, Never>?

    /// These limit the load on the store.
    private static var pagesPerStep: Int { 12 }
    private static var stepsPerRoundMin: Int { 60 }

    package init(_ name: String, in backend: RecordBackend, as convert: @escaping @Sendable (JSONValue) -> Value) {
        prefix = name + "-"
        self.backend = backend
        self.convert = convert
    }

    /// Reads the next pages in the background, unless that is still in progress. Only a load reports errors.
    @discardableResult package func advance() -> Task<Void, Never> {
        if let step { return step }
        let next = Task {
            try? await readNextPages()
            step = nil
        }
        step = next
        return next
    }

    private func readNextPages() async throws {
        stepsInRound += 1
        if pending.isEmpty, stepsInRound >= Self.stepsPerRoundMin {
            stepsInRound = 0
            let keys = Set(try await backend.keys(prefix))
            pages = pages.filter { keys.contains($0.key) }
            pending = keys.ordered()
        }
        for _ in 0..<Self.pagesPerStep {
            guard let key = pending.popLast() else { return }
            guard let bytes = try await backend.read(key), bytes != pages[key]?.bytes else { continue }
            try Task.checkCancellation()
            pages[key] = (bytes, try PageFormat.decode(bytes, key: key).decodedRecords(convert))
        }
    }

    /// nil unless the page had the same content.
    func take(_ key: String, matching bytes: [UInt8]) -> [DecodedRecord<Value>]? {
        guard let page = pages.removeValue(forKey: key), page.bytes == bytes else { return nil }
        return page.records
    }

    func removeAll() {
        step?.cancel()
        pages = [:]
        pending = []
    }
}
