// Finds assignments by address, host or name, and by time. Versions of the index share the buckets that have not
// changed. Unlike `PersistentDictionary` it is fast enough for every sample: a lookup is one binary search.

internal import Bytes

struct ClaimKey: Hashable, Comparable, BitwiseCopyable {
    enum Kind: UInt8, BitwiseCopyable { case ipv4, ipv6, adapterIPv4, adapterIPv6, host, name }

    private let high: UInt64, low: UInt64
    let kind: Kind
    private var length: UInt8 = 0

    init(_ prefix: AddressPrefix) { self.init(prefix.address, length: prefix.length) }

    /// - Parameter address: without host bits.
    init(_ address: IPAddress, length: Int) {
        (high, low, kind) = (address.high, address.low, address.isIPv6 ? .ipv6 : .ipv4)
        self.length = UInt8(length)
    }

    init(adapter address: IPAddress) {
        (high, low, kind) = (address.high, address.low, address.isIPv6 ? .adapterIPv6 : .adapterIPv4)
    }

    /// A text is represented by 128 bits of hashes with the secret seed of the process.
    init(_ kind: Kind, _ text: String) {
        (high, low) = (UInt64(truncatingIfNeeded: text.hashValue), UInt64(truncatingIfNeeded: [text].hashValue))
        self.kind = kind
    }

    /// These and `matching` have a key in common for equal names, and for a short and a qualified one, but not for two
    /// domains.
    static func claiming(host: String) -> [ClaimKey] {
        let (full, short) = spellings(of: host)
        return (full == short ? [full] : [full, short + "."]).map { ClaimKey(.host, $0) }
    }

    static func matching(host: String) -> [ClaimKey] {
        let (full, short) = spellings(of: host)
        return [full, full == short ? short + "." : short].map { ClaimKey(.host, $0) }
    }

    private static func spellings(of host: String) -> (full: String, short: String) {
        let labels = host.lowercased().unicodeScalars.split(separator: ".").map { String($0) }
        return (labels.joined(separator: "."), labels.first ?? "")
    }

    fileprivate static var bucketCount: Int { 1 << 12 }
    fileprivate var bucket: Int { Int(((high &* 0xD6E8_FEB8_6659_FD93 ^ low) &* 0x9E37_79B9_7F4A_7C15) >> 52) }

    static func < (a: ClaimKey, b: ClaimKey) -> Bool {
        (a.low, a.high, a.kind.rawValue, a.length) < (b.low, b.high, b.kind.rawValue, b.length)
    }
}

struct ClaimIndex: Sendable {
    /// The claims to a key form trees. A claim's parent is the nearest earlier one with a greater `reach`, so the owner
    /// after its end is one of its ancestors.
    struct Claim {
        let key: ClaimKey
        fileprivate var depth: Int32 = 0
        /// Distances back to the parent and to a further ancestor; 0 in a root. The jumps have skew-binary lengths, so
        /// a search takes logarithmic time however many assignments overlap.
        fileprivate var parent: Int32 = 0, jump: Int32 = 0
        /// Those of the workload, which is rarely in the CPU cache. An unknown end is `Int64.max`.
        let start: Int64, end: Int64
        /// Until when it resumes after later claims.
        fileprivate let reach: Int64
        let workload: Workload

        fileprivate init(_ workload: Workload, at key: ClaimKey) {
            self.key = key
            self.workload = workload
            start = workload.start
            end = workload.end ?? .max
            reach = workload.canResume ? end : start
        }
    }

    /// Each is sorted by key, start and ID, so that results do not depend on the order of changes.
    private(set) var buckets: [[Claim]] = []

    mutating func insert(_ workload: Workload, at key: ClaimKey) {
        if buckets.isEmpty { buckets = Array(repeating: [], count: ClaimKey.bucketCount) }
        let index = position(of: workload, at: key)
        buckets[key.bucket].insert(Claim(workload, at: key), at: index)
        buckets[key.bucket].link(index)
        buckets[key.bucket].relink(key, from: index + 1)
    }

    /// The workload must have been inserted.
    mutating func remove(_ workload: Workload, at key: ClaimKey) {
        let index = position(of: workload, at: key)
        buckets[key.bucket].remove(at: index)
        buckets[key.bucket].relink(key, from: index)
    }

    /// The later start wins. After its end, the latest one that can resume does.
    func owner(of key: ClaimKey, at time: Int64) -> Workload? {
        guard !buckets.isEmpty else { return nil }
        let claims = buckets[key.bucket]
        let latest = claims.partitionPoint { $0.key == key ? $0.start <= time : $0.key < key } - 1
        return claims.owner(of: key, at: time, latest: latest)
    }

    /// Whether a claim to the key starts after `start`, and not after `time`.
    func isClaimed(_ key: ClaimKey, after start: Int64, through time: Int64) -> Bool {
        guard !buckets.isEmpty else { return false }
        let claims = buckets[key.bucket]
        let next = claims.partitionPoint { $0.key == key ? $0.start <= start : $0.key < key }
        return next < claims.count && claims[next].key == key && claims[next].start <= time
    }

    subscript(key: ClaimKey) -> WorkloadTimeline {
        let claims = buckets.isEmpty ? [] : buckets[key.bucket]
        return WorkloadTimeline(
            claims: claims[claims.partitionPoint { $0.key < key }..<claims.partitionPoint { $0.key <= key }])
    }

    func claim(after workload: Workload, at key: ClaimKey) -> Claim? {
        self[key].claims[position(of: workload, at: key)...].dropFirst().first
    }

    /// Who would own the key at the start of the workload without it.
    func owner(of key: ClaimKey, before workload: Workload) -> Workload? {
        buckets[key.bucket].owner(of: key, at: workload.start, latest: position(of: workload, at: key) - 1)
    }

    private func position(of workload: Workload, at key: ClaimKey) -> Int {
        buckets[key.bucket].partitionPoint { claim in
            guard claim.key == key else { return claim.key < key }
            return (claim.start, claim.workload.name, claim.workload.instance) < (
                workload.start, workload.name, workload.instance
            )
        }
    }
}

extension [ClaimIndex.Claim] {
    /// - Parameter latest: the index of the last claim that has started, if the key has one.
    fileprivate func owner(of key: ClaimKey, at time: Int64, latest: Int) -> Workload? {
        guard latest >= 0, self[latest].key == key else { return nil }
        if time < self[latest].end { return self[latest].workload }
        return nearest(from: latest, reachingBeyond: time).map { self[$0].workload }
    }

    /// Searches a claim and its ancestors.
    private func nearest(from first: Int, reachingBeyond time: Int64) -> Int? {
        var index = first
        while self[index].reach <= time {
            guard self[index].depth > 0 else { return nil }
            let far = jumpTarget(index)
            index = self[far].reach <= time ? far : index - Int(self[index].parent)
        }
        return index
    }

    private func jumpTarget(_ index: Int) -> Int { index - Int(self[index].jump) }

    /// The claims before it must be linked.
    fileprivate mutating func link(_ index: Int) {
        let isFirst = index == 0 || self[index - 1].key != self[index].key
        guard !isFirst, let parent = nearest(from: index - 1, reachingBeyond: self[index].reach) else {
            self[index] = Element(self[index].workload, at: self[index].key)
            return
        }
        let once = jumpTarget(parent)
        let twice = jumpTarget(once)
        let areJumpsEqual = self[parent].depth - self[once].depth == self[once].depth - self[twice].depth
        self[index].depth = self[parent].depth + 1
        self[index].parent = Int32(index - parent)
        self[index].jump = Int32(index - (areJumpsEqual ? twice : parent))
    }

    /// No link passes over a root, so a change has no effect beyond a claim that remains one.
    fileprivate mutating func relink(_ key: ClaimKey, from first: Int) {
        for index in first..<count {
            guard self[index].key == key else { return }
            let wasRoot = self[index].depth == 0
            link(index)
            if wasRoot, self[index].depth == 0 { return }
        }
    }
}

/// The assignments of one name or address, in the order of their starts.
package struct WorkloadTimeline {
    let claims: ArraySlice<ClaimIndex.Claim>

    package func latest(startingBefore time: Int64 = .max) -> Workload? { claims[..<index(time)].last?.workload }
    package func earliest(startingFrom time: Int64) -> Workload? { claims[index(time)...].first?.workload }

    package func starting(in interval: Range<Int64>) -> [Workload] {
        claims[index(interval.lowerBound)..<index(interval.upperBound)].map(\.workload)
    }

    private func index(_ time: Int64) -> Int { claims.partitionPoint { $0.start < time } }
}

extension RandomAccessCollection where Index == Int {
    /// The index of the first element for which `isBefore` is false. It must be false for all later ones too.
    @inline(__always)
    func partitionPoint(_ isBefore: (Element) -> Bool) -> Int {
        var low = startIndex
        var high = endIndex
        while low < high {
            let middle = (low + high) / 2
            if isBefore(self[middle]) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
