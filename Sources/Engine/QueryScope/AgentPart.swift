// Divides long answers among several requests.

package import Bytes
package import Wire

/// One of several parts of all agents, of about equal size. An agent is always in the same part.
package struct AgentPart: Hashable, Sendable {
    /// From 1 to `count`.
    package let number: Int
    package let count: Int

    package static let countMax = 1_024

    package init?(_ number: Int, of count: Int) {
        guard (1...AgentPart.countMax).contains(count), (1...count).contains(number) else { return nil }
        (self.number, self.count) = (number, count)
    }

    /// Parses `3/8`.
    package init?(_ text: String) {
        let numbers = text.split(separator: "/", omittingEmptySubsequences: false).map { Int($0) }
        guard numbers.count == 2, let number = numbers[0], let count = numbers[1] else { return nil }
        self.init(number, of: count)
    }

    /// The division for a ``PortRestriction``. The history is sorted by these hashes, so it can skip the other parts.
    package var hashes: ClosedRange<UInt64> {
        let width = UInt64.max / UInt64(count)
        let first = UInt64(number - 1) * width
        return first...(number == count ? .max : first + width - 1)
    }

    /// The division for scrapes.
    package func contains(_ agent: IPAddress) -> Bool { agent.stableHash % UInt64(count) == UInt64(number - 1) }
}

extension AgentPart: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(number))
        writer.write(unsigned: UInt64(count))
    }

    package init(from reader: inout WireReader) throws(WireError) {
        guard let part = AgentPart(try reader.quantity(), of: try reader.quantity()) else {
            throw reader.fault(.badValue)
        }
        self = part
    }
}
