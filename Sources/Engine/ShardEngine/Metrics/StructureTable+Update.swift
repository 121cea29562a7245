// Stores a record in its row: gauges as received, counters as rates, texts if they have changed, and then the formulas.

internal import Bytes
internal import MetricCatalogue
internal import SFlow

/// The time of a record, for computing rates.
struct RecordArrival: Sendable, BitwiseCopyable {
    /// Unit: nanoseconds since the Unix epoch.
    var arrival: Int64
    var uptimeMilliseconds: UInt32
    /// Offset of the instance's element in the record's body; 0 for whole records.
    var elementOffset: Int
}

extension StructureTable {
    /// Stores a record of at least the structure's minimum length. `offsets` has the offset of each field when the structure
    /// has no fixed size. Fields that are missing from older, shorter forms become absent.
    /// - Returns: whether a string has changed.
    @discardableResult
    mutating func update(
        row: Int, structure: CompiledStructure, body: RawSpan, offsets: [Int], at time: RecordArrival
    ) -> Bool {
        let seconds = rateInterval(row, time)
        // If a sample has the same structure twice, the first one counts.
        if seconds == 0, rows[row].arrival == time.arrival { return false }
        let speedBefore = structure.speedNumber.map { numbers[row, $0] } ?? .nan
        let source = rows[row].source, hasPassed = seconds.map { $0 > 0 } ?? false
        var leaps = self.leaps.isEmpty ? [:] : self.leaps.removeValue(forKey: source) ?? [:]
        var evidence: CounterEvidence?
        unmeasuredNumbers = 0
        for (place, step) in structure.numberSteps.enumerated() {
            let offset = time.elementOffset + (step.offset ?? offsets[step.field])
            let number = Int(step.number)
            switch step.origin {
            case .gauge, .mac:
                numbers[row, number] = step.wire.read(body, at: offset) * step.scale
            case .bit:
                numbers[row, number] = WireNumber.bit(body, at: offset, position: step.position)
            case .byte:
                numbers[row, number] = (try? body.uint8(at: offset + Int(step.position))).map(Double.init) ?? .nan
            case .counter32, .counter64:
                guard let reading = CounterReading.read(step, body, at: offset) else {
                    numbers[row, number] = .nan
                    setCounter(.max, step, in: row)
                    continue
                }
                let last = counter(step, in: row)
                // Most counters stand still between two records: errors, discards, unused ports. That proves nothing and needs none.
                if reading.value == last, reading.isKnown, hasPassed, leaps.isEmpty, evidence?.warnsAboutFrames != true {
                    evidence?.note(.growth(0, isWrap: false), of: step.plausibility)
                    if numbers[row, number] != 0 { numbers[row, number] = 0 }
                    continue
                }
                // The record's speed precedes its counters. It may have changed since the last record, so the higher of the two
                // applies.
                var known =
                    evidence
                    ?? CounterEvidence(
                        seconds: seconds,
                        speed: structure.speedNumber.map { Double.maximum(numbers[row, $0], speedBefore) } ?? .nan)
                var past = CounterReading.Past(rate: numbers[row, number], leap: leaps.isEmpty ? nil : leaps[step.number])
                let outcome = reading.follow(last, &past, seconds: seconds, scale: step.scale) { growth, isWrap, isSteady in
                    known.believes(growth, isWrap: isWrap, isSteady: isSteady, is32Bit: reading.is32Bit, step.plausibility) {
                        frames(of: place, row, structure, body, fromZero: !(known.speed > 0))
                    }
                }
                known.note(outcome, of: step.plausibility)
                switch outcome {
                case .growth: break
                default: if !past.rate.isNaN { unmeasuredNumbers |= 1 << step.number }
                }
                evidence = known
                numbers[row, number] = past.rate
                if past.leap != nil || !leaps.isEmpty { leaps[step.number] = past.leap }
                if seconds != 0 { setCounter(reading.value, step, in: row) }
            }
        }
        if !leaps.isEmpty { self.leaps[source] = leaps }
        let hasNewString = textCount > 0 && updateTexts(row, structure, body, offsets, time.elementOffset)
        for index in structure.formulas.indices {
            numbers[row, structure.formulas[index].result] = structure.formulas[index].value { numbers[row, $0] }
        }
        if seconds != 0 {
            stamp(row, arrival: time.arrival, uptimeMilliseconds: time.uptimeMilliseconds)
        }
        return hasNewString
    }

    /// Growth of the frame counters that belong to an octet counter; nil when the agent does not count unicasts, the first of them.
    /// - Parameters:
    ///   - octets: index of the octet counter's step; the frames follow it.
    ///   - fromZero: whether to include counters whose last value was 0.
    private func frames(
        of octets: Int, _ row: Int, _ structure: CompiledStructure, _ body: RawSpan, fromZero: Bool
    ) -> Double? {
        var sum: Double?
        for step in structure.numberSteps[(octets + 1)...] where step.plausibility != .range {
            guard step.plausibility == .frames, let offset = step.offset, let reading = CounterReading.read(step, body, at: offset)
            else { break }
            let last = counter(step, in: row)
            guard reading.isKnown, reading.value != 0 else {
                // Some agents leave the unicasts at 0; the few other frames then say nothing about the octets.
                if sum == nil { return nil }
                continue
            }
            let growth = reading.is32Bit ? UInt64(UInt32(truncatingIfNeeded: reading.value &- last)) : reading.value &- last
            sum = (sum ?? 0) + (last == 0 && !fromZero ? 0 : Double(growth))
        }
        return sum
    }

    @inline(always)
    func counter(_ step: CompiledStructure.NumberStep, in row: Int) -> UInt64 {
        let word = Int(step.counterWord)
        let first = UInt64(counterWords[row, word])
        // `==` would be a call into the catalogue's module.
        if case .counter32 = step.origin { return first }
        return first << 32 | UInt64(counterWords[row, word + 1])
    }

    /// Stores the lower 32 or 64 bits of the value, according to the counter's width.
    @inline(always)
    private mutating func setCounter(_ value: UInt64, _ step: CompiledStructure.NumberStep, in row: Int) {
        let word = Int(step.counterWord)
        if case .counter32 = step.origin {
            counterWords[row, word] = UInt32(truncatingIfNeeded: value)
        } else {
            counterWords[row, word] = UInt32(truncatingIfNeeded: value >> 32)
            counterWords[row, word + 1] = UInt32(truncatingIfNeeded: value)
        }
    }

    /// Seconds between the row's last record and this one: by the agent's clock if it is plausible, else by the arrivals. nil
    /// when the series was interrupted; 0 when no time has passed, and the comparison must wait for the next record.
    private func rateInterval(_ row: Int, _ time: RecordArrival) -> Double? {
        let last = rows[row]
        guard last.hasBaseline,
            !DatagramSequence.uptimeFell(from: last.uptimeMilliseconds, to: time.uptimeMilliseconds)
        else { return nil }
        let arrival = Double(time.arrival - last.arrival) * 1e-9
        let uptime = Double(time.uptimeMilliseconds &- last.uptimeMilliseconds) * 1e-3
        if abs(uptime - arrival) <= 0.2 * arrival + 1 {
            // A clock with a resolution of one second is wrong by up to that: over a short interval the arrivals are more precise.
            let isCoarse = last.uptimeMilliseconds % 1000 == 0 && time.uptimeMilliseconds % 1000 == 0
            return isCoarse && 0.9..<25 ~= arrival && abs(uptime - arrival) < 1.25 ? arrival : max(0, uptime)
        }
        // No agent reports counters that often: both records were delayed on the way.
        return arrival < 1 ? 0 : arrival
    }

    private mutating func updateTexts(
        _ row: Int, _ structure: CompiledStructure, _ body: RawSpan, _ offsets: [Int], _ base: Int
    ) -> Bool {
        var hasNewString = false
        for step in structure.textSteps {
            let index = row * textCount + step.text
            switch step.origin {
            case .string(let field):
                if WireText.update(&texts[index], body, at: base + offsets[field]) { hasNewString = true }
            case .uuid(let field):
                // An older form of the structure has a length word before the sixteen bytes.
                let end = field + 1 < offsets.count ? offsets[field + 1] : offsets[field] + 16
                WireText.updateUUID(&texts[index], body, at: base + (end - offsets[field] >= 16 ? end - 16 : body.byteCount))
            case .hexadecimal(let field):
                WireText.updateHexadecimal(&texts[index], body, at: base + offsets[field])
            case .part(let text, let part):
                texts[index] = VirtualNames.part(part, of: texts[row * textCount + text]) ?? ""
            }
        }
        return hasNewString
    }
}

extension WireNumber {
    /// The number at an offset; NaN when it is missing or has the value that means "unknown".
    func read(_ body: RawSpan, at offset: Int) -> Double {
        switch self {
        case .unsigned32: (try? body.uint32(at: offset)).map { $0 == .max ? .nan : Double($0) } ?? .nan
        case .vlan: (try? body.uint32(at: offset)).map { $0 > 4095 ? .nan : Double($0) } ?? .nan
        case .signed32: (try? body.uint32(at: offset)).map { Double(Int32(bitPattern: $0)) } ?? .nan
        case .signed32OrLowest:
            (try? body.uint32(at: offset)).map { Int32(bitPattern: $0) == -.max ? .nan : Double(Int32(bitPattern: $0)) } ?? .nan
        case .percent: (try? body.uint32(at: offset)).map { $0 > 10_000 ? .nan : Double($0) / 100 } ?? .nan
        case .float32: (try? body.uint32(at: offset)).map(WireNumber.load) ?? .nan
        case .unsigned64: (try? body.uint64(at: offset)).map { $0 == .max ? .nan : Double($0) } ?? .nan
        case .mac: (try? body.mac(at: offset)).map { Double($0.bits) } ?? .nan
        case .bytes4: .nan
        }
    }

    /// Floats in the standard structures are load averages: −1 means "unknown", and so do infinity, NaN and values above 10⁶.
    private static func load(_ bits: UInt32) -> Double {
        let value = Double(Float(bitPattern: bits))
        return value >= 0 && value <= 1e6 ? value : .nan
    }

    static func bit(_ body: RawSpan, at offset: Int, position: UInt8) -> Double {
        (try? body.uint32(at: offset)).map { Double($0 >> UInt32(position) & 1) } ?? .nan
    }
}

extension CompiledStructure.CompiledFormula {
    /// The result is missing if an operand has no value at the moment; operands that are never reported may be ignored.
    @inline(always)
    func value(_ operand: (_ column: Int) -> Double) -> Double {
        var sum = 0.0, known = 0
        for index in plus where !operand(index).isNaN {
            sum += operand(index)
            known += 1
        }
        for index in minus where !operand(index).isNaN {
            sum -= operand(index)
            known += 1
        }
        if known < plus.count + minus.count {
            guard unknownIsZero, known > 0, !plus.contains(where: { operand($0).isMissing }) else { return .nan }
        }
        guard !over.isEmpty else { return constant + scale * sum }
        var divisor = 0.0
        for index in over {
            let number = operand(index)
            if number.isMissing { return .nan }
            if !number.isNaN { divisor += number }
        }
        return divisor > 0 ? constant + scale * sum / divisor : .nan
    }
}
