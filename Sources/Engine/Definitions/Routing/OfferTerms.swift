// What routes and rules have in common: to whom they are announced, and for how long.

internal import JSON

package struct OfferTerms: Hashable, Sendable {
    /// Names; empty for all.
    package private(set) var neighbors: [String] = []
    /// For which it counts, from the moment on at which it is put. Unit: seconds.
    private var lifetime: Double?
    /// When it is to be removed. Unit: seconds since the Unix epoch.
    package private(set) var expires: Double?
    /// Whether it is removed when none of the neighbours has a session any more.
    package let isWhileUp: Bool
    /// Whether it may be for everything.
    let isForced: Bool
    var hasBegun: Bool { lifetime == nil }
    /// The neighbor, if there is only one and the definition ends with its session, as those of `bgpAddRoute` and
    /// `bgpAddFlow` do.
    package var onlySession: String? { isWhileUp && neighbors.count == 1 ? neighbors[0] : nil }

    static let members = ["neighbors", "ttl", "expires", "whileUp", "force"]
    /// Ten years.
    private static let lifetimeMax = 315_360_000.0

    init(_ members: MemberReader) throws(DefinitionError) {
        try members.rejectEmpty("neighbors", selecting: "all neighbors")
        neighbors = try members.list("neighbors", countMax: DefinitionLimits.definitionsPerKind, allowsNumbers: true)
        isWhileUp = try members.flag("whileUp") ?? false
        isForced = try members.flag("force") ?? false
        expires = try members.number("expires")
        lifetime = try members.number("ttl")
        guard let lifetime else { return }
        guard lifetime > 0, lifetime <= OfferTerms.lifetimeMax else {
            throw DefinitionError(
                .badValue, at: members.place(of: "ttl"), "expected seconds from 1 to \(Int(OfferTerms.lifetimeMax))")
        }
        expires = nil
    }

    /// Begins the time that it has. Unit: seconds since the Unix epoch.
    mutating func begin(at now: Double) {
        guard let lifetime else { return }
        expires = (now + lifetime).rounded()
        self.lifetime = nil
    }

    func addJSON(to object: inout JSONObject) {
        if !neighbors.isEmpty { object.set("neighbors", .array(neighbors.map(JSONValue.string))) }
        if let lifetime { object.set("ttl", .number(lifetime)) }
        if let expires { object.set("expires", .number(expires)) }
        if isWhileUp { object.set("whileUp", .bool(true)) }
        if isForced { object.set("force", .bool(true)) }
    }
}
