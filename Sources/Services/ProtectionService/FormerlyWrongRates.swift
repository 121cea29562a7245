// After a restart, shards need two polls to suspect a wrong sampling rate again. Until then, the stored corrections say
// which samples must not start a mitigation.

internal import Bytes
internal import FloodSampling
internal import History

struct FormerlyWrongRates {
    /// Unit: seconds since the Unix epoch.
    private var firstSample: Double?

    /// Two polls at the usual intervals. Unit: seconds.
    private static let duration: Double = 90

    mutating func suspecting(_ samples: [FloodSample], known: KnownRateCorrections, at now: Double) -> [FloodSample] {
        guard !samples.isEmpty else { return samples }
        let start: Double = firstSample ?? now
        firstSample = start
        guard now - start < Self.duration else { return samples }
        let wrongRates: [IPAddress: UInt32] = known.lowestWrongRates
        guard !wrongRates.isEmpty else { return samples }
        return samples.map { sample in
            guard let rate = wrongRates[sample.agent], sample.packets >= Double(rate) else { return sample }
            var suspected: FloodSample = sample
            suspected.isRateSuspected = true
            return suspected
        }
    }
}
