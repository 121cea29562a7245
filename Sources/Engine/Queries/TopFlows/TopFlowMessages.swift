// The messages between coordinator and hosts in the search for the largest flows. Both sides check what they receive: an
// invalid message causes an error, never a trap.

internal import Bytes
internal import QueryScope
internal import ShardEngine
package import Wire

package enum TopFlowLimits {
    /// Number of flows in one message.
    package static let entriesMax = 4_096
    /// A message has this many times as many bounds.
    static let boundsPerEntry = 16
    /// Number of flows of all hosts that are stored until the answer is found: far more than a network has. Protects against a
    /// host that sends endlessly.
    package static let candidatesMax = 1 << 24
    /// Above all rates of correct hosts, and so far below the largest double that sums cannot become infinite.
    static let rateMax = 1e200
}

package enum TopFlowRequest: Hashable, Sendable {
    /// Flows by the host's own ranking, largest first and equal ones by key: from this index on, at most `count`, and only
    /// those with a value of at least `atLeast`.
    case ranked(from: Int, count: Int, atLeast: Double)
    /// The host's rates of these flows.
    case tallies([[UInt8]])
    /// The number of the host's data sources that have each of these flows.
    case counts([[UInt8]])
    /// Like `ranked`, but ordered by rounded values, and with keys hashed with this seed.
    case bounds(from: Int, count: Int, atLeast: Double, seed: UInt64)
    /// The flows at these ranks of `bounds`.
    case flows(ranks: [Int])
}

package struct RankedFlow: Sendable {
    package let key: [UInt8]
    package let tally: FlowTally

    package init(key: [UInt8], tally: FlowTally) {
        self.key = key
        self.tally = tally
    }
}

package enum TopFlowPartial: Sendable {
    /// - Parameter remaining: number of the host's flows after these, however small. A host that has not examined all of its
    ///   flows gives any number except 0.
    case ranked([RankedFlow], remaining: Int)
    /// In the order of the request; nil for flows that the host does not have.
    case tallies([FlowTally?])
    /// In the order of the request; 0 for flows that the host does not have.
    case counts([Int])
    case bounds(FlowBounds)
    /// In the order of the request.
    case flows([RankedFlow])
}

package struct TopFlowError: Error, Hashable, Sendable {
    package enum Reason: String, CaseIterable, Sendable {
        /// The number of partial answers differs from the number of questions, or a partial answer does not fit its question.
        case answerDoesNotFitRequest
        /// Flows in the wrong order, or smaller than requested.
        case notInOrder
        /// A flow without data sources, or without the rates that the query's mode requires.
        case badTally
        /// More flows than the limits allow, in a request or in all answers.
        case limitExceeded
    }

    package let reason: Reason
    /// Index of the host with the wrong answer; nil for a wrong request or a wrong number of answers.
    package let host: Int?

    package init(_ reason: Reason, host: Int? = nil) {
        self.reason = reason
        self.host = host
    }
}

extension TopFlowRequest: WireCodable {
    package func encode(into writer: inout WireWriter) {
        switch self {
        case .ranked(let from, let count, let atLeast):
            writer.write(byte: 0)
            writer.write(from)
            writer.write(count)
            writer.write(number: atLeast)
        case .tallies(let keys):
            writer.write(byte: 1)
            writer.write(keys: keys)
        case .counts(let keys):
            writer.write(byte: 2)
            writer.write(keys: keys)
        case .bounds(let from, let count, let atLeast, let seed):
            writer.write(byte: 3)
            writer.write(from)
            writer.write(count)
            writer.write(number: atLeast)
            writer.write(word: seed)
        case .flows(let ranks):
            writer.write(byte: 4)
            writer.write(ranks)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        switch try reader.byte() {
        case 0: self = .ranked(from: try reader.value(), count: try reader.value(), atLeast: try reader.finiteNumber())
        case 1: self = .tallies(try reader.keys())
        case 2: self = .counts(try reader.keys())
        case 3:
            self = .bounds(
                from: try reader.value(), count: try reader.value(), atLeast: try reader.finiteNumber(), seed: try reader.word())
        case 4: self = .flows(ranks: try reader.value())
        default: throw reader.fault(.badValue)
        }
    }
}

extension RankedFlow: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(bytes: key)
        writer.write(tally)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(key: try reader.byteArray(), tally: try reader.value())
    }
}

extension TopFlowPartial: WireCodable {
    package func encode(into writer: inout WireWriter) {
        switch self {
        case .ranked(let flows, let remaining):
            writer.write(byte: 0)
            writer.write(flows)
            writer.write(unsigned: UInt64(remaining))
        case .tallies(let tallies):
            writer.write(byte: 1)
            writer.write(tallies)
        case .counts(let counts):
            writer.write(byte: 2)
            writer.write(unsigned: UInt64(counts.count))
            for count in counts { writer.write(unsigned: UInt64(count)) }
        case .bounds(let bounds):
            writer.write(byte: 3)
            writer.write(bounds)
        case .flows(let flows):
            writer.write(byte: 4)
            writer.write(flows)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        switch try reader.byte() {
        case 0: self = .ranked(try reader.value(), remaining: try reader.quantity())
        case 1: self = .tallies(try reader.value())
        case 2:
            var counts: [Int] = []
            for _ in 0..<(try reader.count()) { counts.append(try reader.quantity()) }
            self = .counts(counts)
        case 3: self = .bounds(try reader.value())
        case 4: self = .flows(try reader.value())
        default: throw reader.fault(.badValue)
        }
    }
}

/// A valid tally has at least one data source, and either all rates or none.
extension FlowTally: WireCodable {
    package func encode(into writer: inout WireWriter) {
        guard let best else { return writer.write(unsigned: 0) }
        writer.write(unsigned: UInt64(count))
        writer.write(best.place)
        writer.write(number: best.value)
        writer.write(signed: best.arrival)
        writer.write(best.values)
        writer.write(prefersSmallest)
        writer.write(unsigned: UInt64(rates.count))
        for rate in rates {
            writer.write(number: rate.value)
            writer.write(number: rate.ingressShare)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let count = try reader.quantity()
        guard count > 0 else { throw reader.fault(.badValue) }
        let best = (
            place: try reader.value(Place.self), value: try reader.rate(), arrival: try reader.time(),
            values: try reader.finiteNumbers()
        )
        let prefersSmallest: Bool = try reader.value()
        let rateCount = try reader.count(minimumBytes: 16)
        guard rateCount == 0 || rateCount == count else { throw reader.fault(.badValue) }
        var rates: [FlowRate] = []
        rates.reserveCapacity(rateCount)
        for _ in 0..<rateCount { rates.append(FlowRate(value: try reader.rate(), ingressShare: try reader.share())) }
        self.init(count: count, best: best, rates: rates, prefersSmallest: prefersSmallest)
    }
}

extension WireWriter {
    fileprivate mutating func write(keys: [[UInt8]]) {
        write(unsigned: UInt64(keys.count))
        for key in keys { write(bytes: key) }
    }
}

extension WireReader {
    fileprivate mutating func keys() throws(WireError) -> [[UInt8]] {
        var keys: [[UInt8]] = []
        for _ in 0..<(try count()) { keys.append(try byteArray()) }
        return keys
    }

    fileprivate mutating func rate() throws(WireError) -> Double {
        let rate = try number()
        guard rate.magnitude <= TopFlowLimits.rateMax else { throw fault(.badValue) }
        return rate
    }
}
