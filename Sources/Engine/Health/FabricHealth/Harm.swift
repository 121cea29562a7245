// What a fault does to traffic. Findings of different kinds are compared by it.

package struct Harm: Hashable, Sendable {
    /// The mean rate of packets that did not arrive; nil if unknown.
    package var lostPerSecond: Double?
    /// The mean rate of packets that were exposed to the fault, such as those of a full port; nil if unknown.
    package var endangeredPerSecond: Double?

    package init(lostPerSecond: Double? = nil, endangeredPerSecond: Double? = nil) {
        self.lostPerSecond = lostPerSecond.flatMap { $0.isFinite ? max(0, $0) : nil }
        self.endangeredPerSecond = endangeredPerSecond.flatMap { $0.isFinite ? max(0, $0) : nil }
    }
}
