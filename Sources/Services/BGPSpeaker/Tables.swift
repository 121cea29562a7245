// Takes the neighbours' tables to where samples are evaluated: as views that never change, made anew when a table has
// changed.

internal import BGP

struct Tables {
    private let deliver: @Sendable (AgentRoutes?) async -> Void
    /// But for the AS numbers, which the sessions tell.
    var outline = AgentRoutes.Outline() { didSet { isStale = isStale || outline != oldValue } }
    /// By the names of neighbours.
    private(set) var views: [String: RouteView] = [:]
    /// Whether something has changed since the last delivery.
    private var isStale = false
    private var nextTime = 0.0
    /// The last delivery: they come one after the other.
    private var delivery: Task<Void, Never>?

    /// A view is made at most once a second, and takes at most a fiftieth of the time. Unit: seconds.
    private static let pauseMin = 1.0, pauseFactor = 50.0

    init(deliver: @escaping @Sendable (AgentRoutes?) async -> Void) { self.deliver = deliver }

    /// Makes and delivers new views if it is time for that.
    mutating func refresh(_ neighbors: inout [String: Neighbor], now: Double) {
        guard now >= nextTime, isStale || !outline.sources.isEmpty else { return }
        let started = ContinuousClock.now
        for name in neighbors.keys {
            if let view = neighbors[name]?.takeView() {
                views[name] = view
                isStale = true
            }
            if neighbors[name]?.table == nil, views.removeValue(forKey: name) != nil { isStale = true }
        }
        for name in views.keys where neighbors[name] == nil { views[name] = nil }
        guard isStale else { return }
        let duration = started.duration(to: .now) / .seconds(1)
        nextTime = now + max(Tables.pauseMin, duration * Tables.pauseFactor)
        isStale = false
        var outline = outline
        outline.systems = neighbors.compactMapValues(\.system)
        let routes = outline.sources.isEmpty ? nil : AgentRoutes(outline, views: views)
        delivery = Task { [deliver, before = delivery] in
            await before?.value
            await deliver(routes)
        }
    }
}
