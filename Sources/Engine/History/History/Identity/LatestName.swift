// A port's name as one host last knew it. A host does not hear of a renaming after it has given up the shard, so the
// one with the latest polls is right.

package struct LatestName {
    /// nil if the host has not learned it.
    package let name: String?
    private let time: Int64

    /// - Parameter time: that of the host's last poll, in any unit.
    package init(name: String?, time: Int64) {
        self.name = name
        self.time = time
    }

    /// The choice does not depend on the order of the responses.
    package func merged(with other: LatestName) -> LatestName {
        guard let own = name else { return other }
        guard let others = other.name else { return self }
        guard time == other.time else { return time > other.time ? self : other }
        return own < others ? self : other
    }
}
