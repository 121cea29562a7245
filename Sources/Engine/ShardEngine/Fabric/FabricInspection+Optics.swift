// Checks the lanes of a port's optical module for low power.

internal import AgentRecords
internal import Bytes

extension FabricInspection {
    /// A lane 6 dB below the brightest one of its module.
    private static let dimLane = 0.25

    func readOptics(_ body: RawSpan) throws(OutOfBounds) {
        let count = min(Int(try body.uint32(at: 16)), (body.byteCount - 20) / OpticalLane.byteCount)
        // Whether the port is a leg of a breakout depends on its speed.
        guard count > 0, let source, source < agent.fabric.counters.count, agent.fabric.counters[source].last.polled > 0
        else { return }
        for kind in [PortFault.Kind.receivePower, .transmitPower] {
            var dimmest = try OpticalLane(body, 0, kind)
            var brightest: UInt32 = 0
            for position in 0..<count {
                let lane = try OpticalLane(body, position, kind)
                if lane.isAbsent { continue }
                if lane.power != .max { brightest = max(brightest, lane.power) }
                if lane.power < dimmest.power || dimmest.isAbsent { dimmest = lane }
            }
            let isDim = Double(dimmest.power) < FabricInspection.dimLane * Double(brightest)
            // Modules without diagnostics report zeros. If all lanes were really dark, the link would be down.
            guard brightest > 0, isDim || dimmest.isBelowMinimum else { continue }
            if try isBreakoutLeg(source, body, laneCount: count) {
                // The legs lead to different devices, so their power differs. Those of a port that is up are not dark.
                let lit = try (0..<count).map { position throws(OutOfBounds) in try OpticalLane(body, position, kind) }
                    .filter {
                        !$0.isDark || $0.power == brightest
                    }
                guard let weakest = lit.min(by: { $0.power < $1.power }), weakest.isBelowMinimum else { continue }
                dimmest = weakest
            }
            let reference = Double(dimmest.isBelowMinimum ? dimmest.minimum : brightest)
            let detail = PortFault.Detail(lane: dimmest.number, isBelowMinimum: dimmest.isBelowMinimum)
            note(kind, Double(dimmest.power), of: reference, detail: detail, source: source)
        }
    }

    /// Whether the record also has the lanes of other ports. Host sFlow reports the whole module for each leg, and no
    /// agent says which lanes are whose.
    private func isBreakoutLeg(_ source: Int, _ body: RawSpan, laneCount: Int) throws(OutOfBounds) -> Bool {
        let lanesOfModule = try body.uint32(at: 4)
        guard laneCount > 1, laneCount >= lanesOfModule || lanesOfModule == .max else { return false }
        // Lanes of different wavelengths share one fibre. Nominally equal ones differ by a few nanometres at most.
        let first = try OpticalLane(body, 0, .transmitPower)
        let second = try OpticalLane(body, 1, .transmitPower)
        guard abs(Int(first.wavelength) - Int(second.wavelength)) < 4 else { return false }
        // Ethernet's optical lanes carry 10, 25 or a multiple of 50 Gb/s.
        let laneSpeed = Double(agent.fabric.counters[source].last.speed) / Double(laneCount) / 1e9
        if laneSpeed < 9 || (11..<24).contains(laneSpeed) { return true }
        // Such as swp3s0 (Cumulus Linux), sw1p3s0 (switchdev) and et-0/0/3:0 (Junos).
        let name = AgentView(agent, at: Instant(nanoseconds: arrival), of: shard).interfaceName(ofSource: source) ?? ""
        let separator = name.last { !$0.isNumber }
        return name.last?.isNumber == true && (separator == ":" || separator == "s" && name.hasPrefix("sw"))
    }
}

/// One direction of a lane in an sfp record.
private struct OpticalLane {
    static let byteCount = 40

    let number: UInt32
    /// `UInt32.max` if unknown. Unit: microwatts.
    let power: UInt32, minimum: UInt32
    /// Unit: nanometres.
    let wavelength: UInt32
    /// Agents list four lanes for a module with a single wavelength. A lane that has failed still has a bias current,
    /// or light in one direction.
    let isAbsent: Bool

    /// Modules report no light as 0.1 µW, which agents may round up.
    private static let noLight: UInt32 = 1

    init(_ body: RawSpan, _ position: Int, _ direction: PortFault.Kind) throws(OutOfBounds) {
        let start = 20 + OpticalLane.byteCount * position
        let offset = start + (direction == .receivePower ? 24 : 8)
        let index = try body.uint32(at: start)
        number = index == 0 ? UInt32(position + 1) : index
        power = try body.uint32(at: offset)
        minimum = try body.uint32(at: offset + 4)
        wavelength = try body.uint32(at: offset + 12)
        let biasCurrent = try body.uint32(at: start + 4)
        let light = try max(body.uint32(at: start + 8), body.uint32(at: start + 24))
        isAbsent = biasCurrent == 0 && light <= OpticalLane.noLight
    }

    var isBelowMinimum: Bool { minimum != .max && power < minimum }

    /// So far below the minimum that no link could be up.
    var isDark: Bool { isBelowMinimum && power < max(minimum / 4, 5) }
}
