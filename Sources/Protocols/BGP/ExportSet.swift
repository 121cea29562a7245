// The routes and rules for all neighbors with the same limits. Computed once for all of them, since a rule may have to
// reach many routers within milliseconds.

internal import Bytes

package final class ExportSet: Sendable {
    /// How many are announced at most.
    package struct Limits: Hashable, Sendable {
        let routesMax: Int
        let rulesMax: Int

        package init(_ definition: NeighborDefinition) {
            (routesMax, rulesMax) = (definition.routesMax, definition.rulesMax)
        }
    }

    let attributes: PersistentDictionary<Announcement.NLRI, RouteAttributes>
    /// What is above the limits, with the reason.
    let refused: [Announcement.NLRI: String]
    /// NLRIs of several announcements.
    private let contested: Set<Announcement.NLRI>
    private let room: Headroom

    /// How many more routes and rules the limits allow; negative if some are refused.
    private struct Headroom {
        let limits: Limits?
        private(set) var routes: Int, rules: Int

        init(_ limits: Limits?) {
            self.limits = limits
            routes = limits?.routesMax ?? 0
            rules = limits?.rulesMax ?? 0
        }

        subscript(nlri: Announcement.NLRI) -> Int {
            get { nlri.family.isFlowSpec ? rules : routes }
            set { if nlri.family.isFlowSpec { rules = newValue } else { routes = newValue } }
        }

        func refusal(of nlri: Announcement.NLRI) -> String {
            let isRule = nlri.family.isFlowSpec
            let max = (isRule ? limits?.rulesMax : limits?.routesMax) ?? 0
            return "exceeds the neighbor's limit of \(max) \(isRule ? "rules" : "routes")"
        }
    }

    static let nothing = ExportSet([:], refused: [:], contested: [], Headroom(nil))

    private init(
        _ attributes: PersistentDictionary<Announcement.NLRI, RouteAttributes>, refused: [Announcement.NLRI: String],
        contested: Set<Announcement.NLRI>, _ room: Headroom
    ) {
        self.attributes = attributes
        self.refused = refused
        self.contested = contested
        self.room = room
    }

    /// - Parameter announcements: the most important first.
    package convenience init(_ announcements: [Announcement], _ limits: Limits) {
        var attributes: [Announcement.NLRI: RouteAttributes] = [:]
        var refused: [Announcement.NLRI: String] = [:]
        var contested: Set<Announcement.NLRI> = []
        var room = Headroom(limits)
        for announcement in announcements {
            let nlri = announcement.nlri
            guard attributes[nlri] == nil else {
                contested.insert(nlri)
                continue
            }
            room[nlri] -= 1
            if room[nlri] < 0 {
                refused[nlri] = room.refusal(of: nlri)
            } else {
                attributes[nlri] = announcement.attributes
            }
        }
        self.init(PersistentDictionary(attributes), refused: refused, contested: contested, room)
    }

    /// The set after a change, at a cost proportional to the change.
    /// - Returns: nil if the result depends on the precedence among all announcements, so that it must be computed from
    ///   them.
    package func replacing(_ removed: [Announcement], by added: [Announcement]) -> ExportSet? {
        var attributes = attributes
        var room = room
        for nlri in removed.map(\.nlri) {
            guard self.room[nlri] >= 0, !contested.contains(nlri) else { return nil }
            attributes[nlri] = nil
            room[nlri] += 1
        }
        for announcement in added {
            guard room[announcement.nlri] > 0, attributes[announcement.nlri] == nil else { return nil }
            attributes[announcement.nlri] = announcement.attributes
            room[announcement.nlri] -= 1
        }
        return ExportSet(attributes, refused: refused, contested: contested, room)
    }

    /// How many more routes the limit allows.
    package var routeRoom: Int { room.routes }

    /// Why the NLRI cannot be added without displacing another; nil if it can.
    package func refusal(ofAdding nlri: Announcement.NLRI) -> String? {
        attributes[nlri] != nil || room[nlri] > 0 ? nil : room.refusal(of: nlri)
    }

    /// The NLRIs in which another set differs.
    package func difference(to other: ExportSet) -> Set<Announcement.NLRI> {
        Set(other.attributes.changedKeys(since: attributes))
    }
}
