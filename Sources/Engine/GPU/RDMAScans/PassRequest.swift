// A pass reduces the RDMA samples of a history source to a result that grows with the NICs, ports or jobs, and not with
// the samples. Merged results are the same however whole switches are divided among history sources.

package import History
package import Wire

protocol RDMAPass: WireCodable, Sendable {
    associatedtype Result: PassResult

    /// The number of the pass's request.
    static var number: UInt8 { get }

    func run(on window: SampleWindow, _ scope: PassScope) -> Result
}

package typealias PassResult = PartialResult & Sendable

package protocol PartialResult: WireCodable {
    init()
    mutating func merge(_ other: Self)
}

extension Dictionary: PartialResult where Key: WireCodable & Comparable, Value: PartialResult {
    package mutating func merge(_ other: Self) {
        guard !isEmpty else {
            self = other
            return
        }
        for (key, value) in other { self[key, default: Value()].merge(value) }
    }
}

struct PassRequest<Pass: RDMAPass>: HistoryRequest {
    let pass: Pass
    let scope: PassScope

    static var number: UInt8 { Pass.number }

    func respond(_ context: ScanContext) throws -> Pass.Result {
        try context.rdmaWindows.read(scope) { pass.run(on: $0, scope) }
    }
}

extension PassRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(pass)
        writer.write(scope)
    }

    init(from reader: inout WireReader) throws(WireError) { (pass, scope) = try (reader.value(), reader.value()) }
}

extension RequestTypes {
    package static let rdma: [any HistoryRequest.Type] = [
        LoadWindowRequest.self, PassRequest<AddressPass>.self, PassRequest<EntryPass>.self,
        PassRequest<PeerPass>.self, PassRequest<ActivityPass>.self, PassRequest<MemberPass>.self,
        PassRequest<SeriesPass>.self, PassRequest<TrafficPass>.self, PassRequest<CollisionPass>.self,
    ]
}
