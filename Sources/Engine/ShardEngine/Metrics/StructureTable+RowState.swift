// The state of a row beside its values. Every port has one per counter structure, so it is packed into 24 bytes.

internal import AgentRecords
internal import Wire

extension StructureTable {
    struct RowState: Sendable, BitwiseCopyable {
        /// The data source, as an index into the agent's `sources`.
        let source: Int16
        /// `hasBaseline`, `hasRested`, `hasMeasuredOctets` and `slowSeconds`.
        private var bits: UInt16 = 0
        /// The agent's uptime in the record's datagram. Unit: milliseconds.
        var uptimeMilliseconds: UInt32 = 0
        /// Arrival of the last record. Unit: nanoseconds since the Unix epoch.
        var arrival: Int64 = 0
        /// Time between the last two records; 0 when there was only one. Unit: nanoseconds.
        var interval: Int64 = 0

        private static var baselineBit: UInt16 { 0x8000 }
        private static var restedBit: UInt16 { 0x4000 }
        private static var measuredBit: UInt16 { 0x2000 }
        /// Enough for `Expiry.slowRhythms`.
        private static var secondsMask: UInt16 { 0x1FFF }

        init(source: Int16) { self.source = source }

        /// Whether `counterWords` has the values of an uninterrupted series.
        var hasBaseline: Bool {
            get { bits & Self.baselineBit != 0 }
            set { replace(Self.baselineBit, with: newValue ? .max : 0) }
        }

        /// Whether these values come from ``RestingCounters``: they are older than the row's lifetime.
        var hasRested: Bool {
            get { bits & Self.restedBit != 0 }
            set { replace(Self.restedBit, with: newValue ? .max : 0) }
        }

        /// Whether this process has recorded octet rates for the port's last poll. Snapshots omit it.
        var hasMeasuredOctets: Bool {
            get { bits & Self.measuredBit != 0 }
            set { replace(Self.measuredBit, with: newValue ? .max : 0) }
        }

        /// Interval between the last two records if the row expired in between, or would have without its extended
        /// lifetime; else 0.
        var slowSeconds: UInt32 {
            get { UInt32(bits & Self.secondsMask) }
            set { replace(Self.secondsMask, with: UInt16(newValue)) }
        }

        static func readSlowSeconds(_ reader: inout WireReader) throws(WireError) -> UInt32 {
            let seconds: UInt32 = try reader.integer()
            guard seconds <= secondsMask else { throw reader.fault(.badValue) }
            return seconds
        }

        func isVisible(asOf: Int64, expiry: Expiry) -> Bool { asOf - arrival <= expiry.lifetime(interval: interval) }

        private mutating func replace(_ mask: UInt16, with new: UInt16) { bits = bits & ~mask | new & mask }
    }
}
