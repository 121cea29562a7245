// What has changed in a table lately, so that other nodes can follow it without having all of it sent again.

/// How far somebody knows a table.
package struct RoutePosition: Hashable, Sendable {
    /// Which table: a random number.
    package let table: UInt64
    /// Changes so far.
    package let count: Int

    package init(table: UInt64, count: Int) { (self.table, self.count) = (table, count) }
}

struct RouteLog: Sendable {
    private let table = UInt64.random(in: .min ... .max)
    private var changes: [RouteChange] = []
    /// Number of the first change that is still here.
    private var first = 0
    private var prefixCount = 0
    /// Whether anybody follows at all, and whether somebody has since changes were last dropped.
    private var isFollowed = false, wasRead = false

    /// A second's worth of a neighbour that announces everything.
    private static let prefixesMax = 500_000

    var position: RoutePosition { RoutePosition(table: table, count: first + changes.count) }

    mutating func add(_ change: RouteChange) {
        guard isFollowed else {
            first += 1
            return
        }
        changes.append(change)
        prefixCount += change.announced.count + change.withdrawn.count
        guard prefixCount > RouteLog.prefixesMax else { return }
        isFollowed = wasRead
        let dropped = wasRead ? changes.count / 2 : changes.count
        changes.removeFirst(dropped)
        first += dropped
        prefixCount = changes.reduce(0) { $0 + $1.announced.count + $1.withdrawn.count }
        wasRead = false
    }

    /// nil when some of them are no longer here, or never were.
    mutating func changes(since position: RoutePosition?) -> [RouteChange]? {
        defer { (isFollowed, wasRead) = (true, true) }
        guard let position, position.table == table, (first...first + changes.count).contains(position.count) else {
            return nil
        }
        return Array(changes[(position.count - first)...])
    }
}

/// What somebody does not know yet of a table.
package enum RouteChanges: Sendable {
    case changes([RouteChange], RoutePosition)
    /// All of it.
    case table(RouteView, RoutePosition)
}
