// Requests from a coordinator to a process that records history: its own process, or a worker behind a connection.

internal import Bytes
package import QueryScope
internal import Synchronization
package import Wire

package protocol HistoryRequest: WireCodable, Sendable {
    associatedtype Response: WireCodable & Sendable

    /// Identifies the request in messages; it must never change or be reused.
    static var number: UInt8 { get }

    /// Whether the response may take much memory. Other requests do not wait for scans, and are served at the memory
    /// limit.
    static var needsMemory: Bool { get }

    /// The agents whose names must be current. Nodes otherwise update names only periodically.
    var namedAgents: AgentSelector? { get }

    /// May block for a long time.
    func respond(_ context: ScanContext) throws -> Response
}

extension HistoryRequest {
    package static var needsMemory: Bool { true }
    package var namedAgents: AgentSelector? { nil }
}

package enum HistoryError: UInt8, Error, WireCodable {
    /// No process records history.
    case disabled
    /// Too many scans are in progress.
    case busy
    case invalidResponse
    /// The request uses `workload:`, and a process that has just started does not have the assignments yet.
    case workloadsNotLoaded
    /// The same for `label:`.
    case labelsNotLoaded
}

extension HistoryError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .disabled: "the history is disabled"
        case .busy: "too many concurrent history queries, or too little memory"
        case .invalidResponse: "a worker has sent an invalid response"
        case .workloadsNotLoaded: "a node has not loaded the workloads yet"
        case .labelsNotLoaded: "a node has not loaded the labels yet"
        }
    }
}

/// A worker's message in return.
package enum HistoryReply<Response: WireCodable & Sendable>: WireCodable, Sendable {
    /// A response with the CPU time of its scan, if that was measured.
    case response(Response, scanNanoseconds: Int?)
    case failure(HistoryError)

    package func encode(into writer: inout WireWriter) {
        switch self {
        case .response(let response, let scanNanoseconds):
            writer.write(true)
            writer.write(response)
            writer.write(scanNanoseconds)
        case .failure(let error):
            writer.write(false)
            writer.write(error)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        if try reader.value(Bool.self) {
            self = .response(try reader.value(), scanNanoseconds: try reader.value(Int?.self))
        } else {
            self = .failure(try reader.value())
        }
    }
}

protocol ScanResponse {
    var report: ScanReport { get set }
}

/// The response to a scan.
package struct Scanned<Result: WireCodable & Sendable>: ScanResponse, WireCodable, Sendable {
    package var report: ScanReport
    package let result: Result

    package init(report: ScanReport, result: Result) { (self.report, self.result) = (report, result) }

    package func encode(into writer: inout WireWriter) {
        writer.write(report)
        writer.write(result)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        report = try reader.value()
        result = try reader.value()
    }
}

/// Asks a node to retain the datagrams of agents at full resolution.
struct PinRequest: HistoryRequest {
    let pins: [IPAddress: Intervals]

    static let number: UInt8 = 5
    static let needsMemory = false
    private static let agentsMax = 32_768

    func respond(_ context: ScanContext) -> Bool {
        context.store.state.withLock { state in
            let span = state.metadata.timeline.last
            for (agent, times) in pins
            where state.pendingPins.count < PinRequest.agentsMax || state.pendingPins[agent] != nil {
                for range in times.clamped(to: span.interval).ranges {
                    state.pendingPins[agent, default: Intervals()].insert(range.shifted(by: span.offset))
                }
            }
        }
        return true
    }
}

extension PinRequest {
    func encode(into writer: inout WireWriter) { writer.write(pins) }
    init(from reader: inout WireReader) throws(WireError) { pins = try reader.value() }
}
