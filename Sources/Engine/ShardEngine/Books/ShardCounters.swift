// Counts of the datagrams and samples that a shard received, and of what it did with them.

internal import AgentRecords
package import SFlow

/// The statistics of a shard: datagrams = accepted + duplicates + agentsRefused + Σ refused.
package struct ShardCounters: Sendable {
    package var datagrams: UInt64 = 0
    package var bytes: UInt64 = 0
    /// Datagrams decoded in whole or in part.
    package var accepted: UInt64 = 0
    package var duplicates: UInt64 = 0
    /// Datagrams refused because their agent was new and the shard was full.
    package var agentsRefused: UInt64 = 0
    package var refused: [DecodeError.Reason: UInt64] = [:]

    package var flowSamples: UInt64 = 0
    package var counterSamples: UInt64 = 0
    package var samples: UInt64 { flowSamples &+ counterSamples }
    package var notifications: UInt64 = 0
    package var namedSamples: UInt64 = 0
    /// Decoding errors inside accepted datagrams by reason, including repaired ones.
    package var faults: [DecodeError.Reason: UInt64] = [:]
    /// Samples and records of formats without a decoder, by number; bounded.
    package var unknownFormats: [UnknownFormat: UInt64] = [:]
    package var unknownFormatsNotListed: UInt64 = 0

    package init() {}

    package struct UnknownFormat: Hashable, Comparable, Sendable {
        package enum Kind: String, Sendable { case sample, flow, counter }
        package let kind: Kind
        package let tag: Tag

        package static func < (a: UnknownFormat, b: UnknownFormat) -> Bool {
            a.kind != b.kind ? a.kind.rawValue < b.kind.rawValue : a.tag < b.tag
        }
    }

    mutating func note(datagramOf byteCount: Int) {
        datagrams &+= 1
        bytes &+= UInt64(byteCount)
    }

    mutating func noteUnknown(_ kind: UnknownFormat.Kind, _ tag: Tag) {
        let format = UnknownFormat(kind: kind, tag: tag)
        if unknownFormats.count < Limits.unknownFormats || unknownFormats[format] != nil {
            unknownFormats[format, default: 0] &+= 1
        } else {
            unknownFormatsNotListed &+= 1
        }
    }

    package var refusedTotal: UInt64 { refused.values.reduce(agentsRefused, &+) }

    /// Adds the counts of another shard.
    package mutating func add(_ other: ShardCounters) {
        datagrams &+= other.datagrams
        bytes &+= other.bytes
        accepted &+= other.accepted
        duplicates &+= other.duplicates
        agentsRefused &+= other.agentsRefused
        refused.merge(other.refused, uniquingKeysWith: &+)
        flowSamples &+= other.flowSamples
        counterSamples &+= other.counterSamples
        notifications &+= other.notifications
        namedSamples &+= other.namedSamples
        faults.merge(other.faults, uniquingKeysWith: &+)
        unknownFormats.merge(other.unknownFormats, uniquingKeysWith: &+)
        unknownFormatsNotListed &+= other.unknownFormatsNotListed
    }
}
