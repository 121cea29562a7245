// Sequence numbers reveal loss, reordering, duplicates and restarts. Datagrams of one sub-agent (`DatagramSequence`)
// and samples of one data source are numbered separately, by 32-bit numbers that wrap (sFlow version 5, section 5).
// Pure state machines: number in, verdict out.

/// What a sequence number says about its place in the stream.
package enum SequenceVerdict: Hashable, Sendable {
    case first, inOrder
    /// The given number of sequence numbers was skipped.
    case gap(lost: UInt32)
    /// It arrived after a higher number, and was counted as lost.
    case late
    /// It was received before.
    case duplicate
    /// The sender has restarted its numbering.
    case restart

    var isStart: Bool {
        switch self {
        case .first, .restart: true
        case .inOrder, .gap, .late, .duplicate: false
        }
    }

    /// Whether more datagrams may be missing than a lossy path drops at once.
    var interruptsSamples: Bool {
        if case .gap(let lost) = self { lost >= 16 } else { isStart }
    }
}

/// The largest gap, and the largest step back, that are not taken for a restart.
let windowNumbers: UInt32 = 1 << 15

/// Which of the last 1024 numbers were received: this tells late datagrams from duplicates. Older numbers count as
/// late, not as duplicates: a network that delays so much is unlikely to duplicate as well.
struct RecentNumbers: Sendable {
    static let capacity: UInt32 = 1024

    var seen = InlineArray<16, UInt64>(repeating: 0)

    /// Makes room for the numbers up to `newest`, and marks that one as received.
    mutating func advance(from last: UInt32, to newest: UInt32) {
        var skipped = last &+ 1
        let count = min(newest &- last, RecentNumbers.capacity)
        if count == RecentNumbers.capacity { skipped = newest &- count &+ 1 }
        while skipped != newest {
            seen[word(skipped)] &= ~bit(skipped)
            skipped &+= 1
        }
        seen[word(newest)] |= bit(newest)
    }

    /// Marks a number as received; false when it was marked already.
    mutating func insert(_ number: UInt32, newest: UInt32) -> Bool {
        guard newest &- number < RecentNumbers.capacity else { return true }
        let isNew = seen[word(number)] & bit(number) == 0
        seen[word(number)] |= bit(number)
        return isNew
    }

    /// Whether a number was received; false for older ones than are remembered.
    func contains(_ number: UInt32, newest: UInt32) -> Bool {
        newest &- number < RecentNumbers.capacity && seen[word(number)] & bit(number) != 0
    }

    /// Whether a number is missing, although an earlier one was received.
    func wasSkipped(_ number: UInt32, newest: UInt32) -> Bool {
        // Older numbers are not remembered, but a restart would begin with small ones.
        let age = newest &- number
        guard age < Self.capacity - 1 else { return number > Self.capacity }
        guard !contains(number, newest: newest) else { return false }
        return (age + 1..<Self.capacity).contains { contains(newest &- $0, newest: newest) }
    }

    private func word(_ number: UInt32) -> Int { Int(number % RecentNumbers.capacity / 64) }
    private func bit(_ number: UInt32) -> UInt64 { 1 << UInt64(number % 64) }
}

/// State of the sequence numbers of one series of samples.
struct SampleSequence: Sendable, BitwiseCopyable {
    /// After this many unexplained steps back the numbers are not one series (some agents number per thread), and gaps
    /// between them mean nothing.
    static let backstepsMax: UInt8 = 16

    var last: UInt32 = 0
    var isRunning = false
    var backsteps: UInt8 = 0

    /// False once the sequence numbers have proved to be several interleaved series.
    var isTracked: Bool { backsteps < SampleSequence.backstepsMax }

    /// Whether this number directly follows the last.
    func isNext(_ number: UInt32) -> Bool { isRunning && number == last &+ 1 }

    /// Whether this number may have been received before. Some agents give all samples the number 0.
    func mayRepeat(_ number: UInt32) -> Bool { isRunning && number != 0 && Int32(bitPattern: number &- last) <= 0 }

    /// - Parameters:
    ///   - isLate: whether the datagram with the sample is late. Only then a step back is no restart.
    ///   - isNewRun: whether the agent has restarted since the last number, so that this one is the first.
    mutating func observe(
        _ number: UInt32, datagramIsLate isLate: Bool, isNewRun: Bool = false
    ) -> SequenceVerdict {
        if isNewRun { self = SampleSequence() }
        guard isRunning else {
            isRunning = true
            last = number
            return .first
        }
        let step = number &- last
        // Some agents do not number their samples.
        if step == 0 { return number == 0 && !isLate ? .inOrder : .duplicate }
        if step <= windowNumbers {
            last = number
            return step == 1 ? .inOrder : .gap(lost: step - 1)
        }
        if isLate, step >= 0 &- windowNumbers { return .late }
        last = number
        if backsteps < SampleSequence.backstepsMax { backsteps += 1 }
        return .restart
    }
}
