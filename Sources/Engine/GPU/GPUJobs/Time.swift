// The units of time in this module: nanoseconds, and the bins of an analysis.

internal import RDMAScans

let second: Int64 = 1_000_000_000
let binLength: Int64 = TimeBins.length
let binsPerSecond: Int = TimeBins.perSecond
