// Finds the samples that have arrived at the transit ports of one agent at a time, with one lookup and no branch each.

internal import Vectors

struct TransitPorts {
    private var ports: [UInt32] = []
    /// Each port has one slot. One that loses it to another is not found, and its samples take the general rules.
    private var slots = Vector(zeros: 1 << TransitPorts.slotBits)

    private static var slotBits: UInt32 { 12 }

    /// Most switches of a tier have the same ones.
    mutating func use(_ next: [UInt32]) {
        guard next != ports else { return }
        for port in ports { slots[Self.slot(of: port)] = 0 }
        for port in next { slots[Self.slot(of: port)] = port }
        ports = next
    }

    /// - Parameter inputs: 0 where the port is unknown.
    func mark(_ rows: Range<Int>, of inputs: Vector, in flags: inout Vector) {
        let slots = slots
        var output = flags.mutableSpan
        for row in rows {
            let input = inputs[row]
            output[row] = (slots[Self.slot(of: input)] == input ? 1 : 0) & (input != 0 ? 1 : 0)
        }
    }

    /// Fibonacci hashing spreads evenly spaced ifIndexes.
    @inline(always)
    private static func slot(of port: UInt32) -> Int { Int((port &* 0x9E37_79B1) &>> (32 - slotBits)) }
}

extension SampleSources {
    /// `IngressPort.input` of each row, or 0.
    var arrivalPorts: Vector {
        let isIngress = kinds.map { $0.isIngress ? UInt32.max : 0 }.clampedLookUp(kindOfRow)
        let ports = indices.choosing(or: inputs, by: isIngress)
        guard !areInterfaces else { return ports }
        let isInterface = kinds.map { $0.classNumber == 0 && !$0.isCustomFlow ? UInt32.max : 0 }
        return ports.combined(with: isInterface.clampedLookUp(kindOfRow)) { $0 & $1 }
    }
}
