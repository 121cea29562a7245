// Collects the facts that one observation adds to a series.

struct SeriesUpdate {
    let known: Series
    private(set) var added = Series()
    private let attribute: Attribute
    private let now: Int64

    init(known: Series, _ attribute: Attribute, now: Int64) {
        self.known = known
        self.attribute = attribute
        self.now = now
    }

    func value(of item: String) -> String? { known[item].current(at: now)?.value }

    /// - Parameters:
    ///   - estimate: when the change happened, if that was before it was observed.
    ///   - appeared: when the item appeared, if its source may not have known it yet.
    mutating func set(
        _ item: String, to value: String?, since estimate: @autoclosure () -> Int64? = nil,
        appeared: @autoclosure () -> Int64? = nil
    ) {
        guard let previous = known[item].current(at: now) else {
            guard let value, !value.isEmpty else { return }
            return begin(item, with: value, since: estimate() ?? now, appeared: appeared())
        }
        guard value != previous.value else { return }
        let estimate = estimate()
        let followsPrevious = estimate ?? 0 >= previous.since + millisecond
        let since = followsPrevious ? estimate ?? now : known[item].time(following: now)
        added.items[item] = [Fact(since: since, value: value)]
    }

    /// From now on, an item without facts is known to be empty.
    mutating func noteSource() { set(Item.source, to: "known") }

    /// The first fact also applies to the past, so it must say if the item was empty then.
    private mutating func begin(_ item: String, with value: String, since: Int64, appeared: Int64?) {
        added.items[item] = [Fact(since: since, value: value)]
        guard let sourceStart = known[Item.source].first?.since else { return }
        let isLateDiscovery = now - sourceStart < attribute.discoveryTime || appeared ?? 0 > sourceStart
        guard !isLateDiscovery, since > sourceStart else { return }
        added.items[item]?.insert(Fact(since: sourceStart, value: ""), at: 0)
    }
}
