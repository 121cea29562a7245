// Keeps each different route once: of a million prefixes many have the same path and communities. A route is a few
// words in one array, and its place there stands for it.

package import Bytes

/// The first word of a route counts its prefixes, and the second says what follows:
///
/// ```
///  31 | 30     28 | 27        14 | 13        0
///  p  | next hop  | communities  | AS numbers        p: there is a local preference
///     | in words  |
/// ```
struct RouteStore: Sendable {
    private(set) var words: [UInt32] = []
    /// By hash.
    private var places: [UInt64: UInt32] = [:]
    /// Words of routes that no prefix has any more.
    private var unusedCount = 0

    private static let countMax = 1 << 14 - 1
    /// So that a neighbour with a route of its own for every prefix cannot take all memory: 64 MiB.
    private static let wordsMax = Int(PrefixMatch.valueMax)

    /// The place of a route, which has one prefix more with that; nil when there is no room for it.
    mutating func open(_ route: LearnedRoute) -> UInt32? {
        let new = RouteStore.words(of: route)
        var hasher = Hasher()
        for word in new.dropFirst() { hasher.combine(word) }
        var hash = UInt64(truncatingIfNeeded: hasher.finalize())
        while let place = places[hash] {
            if isSame(new, at: Int(place)) {
                keep(place)
                return place
            }
            hash &+= 1
        }
        guard words.count + new.count <= RouteStore.wordsMax else { return nil }
        let place = UInt32(words.count)
        words += new
        places[hash] = place
        return place
    }

    private func isSame(_ new: [UInt32], at place: Int) -> Bool {
        place + new.count <= words.count && new.indices.dropFirst().allSatisfy { words[place + $0] == new[$0] }
    }

    /// The route has one prefix more.
    mutating func keep(_ place: UInt32) {
        if words[Int(place)] == 0 { unusedCount -= RouteStore.wordCount(words[Int(place) + 1]) }
        words[Int(place)] += 1
    }

    /// The route has one prefix less.
    mutating func close(_ place: UInt32) {
        words[Int(place)] -= 1
        guard words[Int(place)] == 0 else { return }
        unusedCount += RouteStore.wordCount(words[Int(place) + 1])
    }

    /// Whether it is worth the time to move all routes together.
    var isLoose: Bool { unusedCount > 4096 && unusedCount > words.count / 3 }

    /// Gives back what unused routes take.
    /// - Returns: the new places by the old ones.
    mutating func tighten() -> [UInt32: UInt32] {
        var kept: [UInt32] = []
        var moved: [UInt32: UInt32] = [:]
        kept.reserveCapacity(words.count - unusedCount)
        var place = 0
        while place < words.count {
            let end = place + RouteStore.wordCount(words[place + 1])
            if words[place] > 0 {
                moved[UInt32(place)] = UInt32(kept.count)
                kept += words[place..<end]
            }
            place = end
        }
        words = kept
        places = places.compactMapValues { moved[$0] }
        unusedCount = 0
        return moved
    }

    // MARK: The words of a route

    /// The first steps of best-path selection (RFC 4271, section 9.1): the higher local preference, then the shorter AS
    /// path.
    static func isBetter(_ first: UInt32, _ second: UInt32, word: (Int) -> UInt32) -> Bool {
        func rank(_ offset: UInt32) -> (UInt32, Int) {
            let head = word(Int(offset) + 1)
            return (head >> 31 == 1 ? word(Int(offset) + 2) : 100, -Int(head & 0x3FFF))
        }
        return rank(first) > rank(second)
    }

    private static func words(of route: LearnedRoute) -> [UInt32] {
        let path = route.path.prefix(countMax)
        let communities = route.communities.prefix(countMax)
        let hopWords = route.nextHop.map { $0.isIPv6 ? 4 : 1 } ?? 0
        var words = [
            1,
            (route.localPreference == nil ? 0 : 1 << 31)
                | UInt32(hopWords << 28 | communities.count << 14 | path.count),
        ]
        words.reserveCapacity(3 + hopWords + path.count + communities.count)
        if let preference = route.localPreference { words.append(preference) }
        if let hop = route.nextHop {
            if hop.isIPv6 {
                words += [UInt32(hop.high >> 32), UInt32(truncatingIfNeeded: hop.high), UInt32(hop.low >> 32)]
            }
            words.append(UInt32(truncatingIfNeeded: hop.low))
        }
        return words + path + communities
    }

    private static func wordCount(_ head: UInt32) -> Int {
        2 + Int(head >> 31) + Int(head >> 28 & 7) + Int(head >> 14 & 0x3FFF) + Int(head & 0x3FFF)
    }
}

/// A route in the words of a view.
package struct RouteReading {
    package let localPreference: UInt32?
    package let nextHop: IPAddress?
    /// Where its AS numbers and communities are.
    package let path: Range<Int>
    package let communities: Range<Int>

    init(_ view: RouteView, at place: UInt32) {
        var offset = Int(place) + 2
        let head = view.word(offset - 1)
        func next() -> UInt64 {
            offset += 1
            return UInt64(view.word(offset - 1))
        }
        localPreference = head >> 31 == 1 ? UInt32(next()) : nil
        switch head >> 28 & 7 {
        case 0: nextHop = nil
        case 1: nextHop = IPAddress(v4: UInt32(next()))
        default: nextHop = IPAddress(v6High: next() << 32 | next(), low: next() << 32 | next())
        }
        path = offset..<offset + Int(head & 0x3FFF)
        communities = path.upperBound..<path.upperBound + Int(head >> 14 & 0x3FFF)
    }
}
