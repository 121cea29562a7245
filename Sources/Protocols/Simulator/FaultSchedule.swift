// When a fault occurs, and the syntax that describes faults and jobs.

/// A parsed `kind:name=value:name=value`.
struct Specification<Kind: CaseIterable & RawRepresentable<String>> {
    let kind: Kind
    let options: [(name: Substring, value: Substring)]

    /// - Parameter otherKinds: those that the same option accepts for another network, for the error message.
    init(_ text: String, otherKinds: [String] = []) throws(SimulatedFaultError) {
        let words = text.split(separator: ":", omittingEmptySubsequences: false)
        guard let kind = Kind(rawValue: String(words[0])) else {
            let kinds = Kind.allCases.map { $0.rawValue } + otherKinds
            throw SimulatedFaultError("expected one of " + kinds.joined(separator: ", "))
        }
        self.kind = kind
        options = words.dropFirst().map { word in
            let name = word.prefix { $0 != "=" }
            return (name, word.dropFirst(name.count + 1))
        }
    }
}

struct FaultSchedule: Hashable, Sendable {
    var startSecond = 60
    /// Nil if the fault is never repaired.
    var durationSeconds: Int?
    /// Time from one start to the next; nil if the fault occurs once.
    var periodSeconds: Int?

    private static let secondsMax = 31_536_000

    /// - Returns: whether the option belongs to the schedule.
    mutating func set(_ name: Substring, to value: Substring) throws(SimulatedFaultError) -> Bool {
        func seconds(from least: Int) throws(SimulatedFaultError) -> Int {
            if let number = Int(value), (least...FaultSchedule.secondsMax).contains(number) { return number }
            throw SimulatedFaultError("\(name) must be \(least) to \(FaultSchedule.secondsMax) seconds")
        }
        switch name {
        case "start": startSecond = try seconds(from: 0)
        case "duration": durationSeconds = try seconds(from: 1)
        case "every": periodSeconds = try seconds(from: 2)
        default: return false
        }
        return true
    }

    func validate() throws(SimulatedFaultError) {
        if let periodSeconds, durationSeconds ?? .max >= periodSeconds {
            throw SimulatedFaultError("every requires a shorter duration")
        }
    }

    /// Ticks since the current occurrence began; nil between occurrences.
    func age(at tick: UInt64) -> Int? {
        let second = FabricSimulator.ticksPerSecond
        var age = Int(tick) - startSecond * second
        guard age >= 0 else { return nil }
        if let periodSeconds { age %= periodSeconds * second }
        if let durationSeconds, age >= durationSeconds * second { return nil }
        return age
    }

    /// The occurrences that began before `end`, cut off there. Unit: seconds.
    func occurrences(before end: Int) -> [Range<Int>] {
        stride(from: startSecond, to: end, by: periodSeconds ?? max(end, 1)).map {
            $0..<min(end, $0 + (durationSeconds ?? end))
        }
    }
}
