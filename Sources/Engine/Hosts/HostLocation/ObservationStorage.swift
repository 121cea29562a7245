// The observations of hosts in one array for each agent. They are the largest part of a leader's memory, which an
// array for each MAC address would double.

internal import Bytes

struct ObservationStorage: Sendable {
    /// Ordered by MAC address, and then by insertion.
    private var rows: [[PackedObservation]] = []
    private var agents: [IPAddress] = []
    private var numberOfAgent: [IPAddress: UInt32] = [:]
    private var freeNumbers: [UInt32] = []
    private var numbersOfMAC = SparseMultimap<MACAddress, UInt32>()

    subscript(mac: MACAddress) -> [HostObservation] {
        numbersOfMAC[mac].flatMap { number in unpacked(positions(of: mac, in: number), of: number) }
    }

    subscript(agent agent: IPAddress) -> [HostObservation] {
        numberOfAgent[agent].map { unpacked(rows[Int($0)].indices, of: $0) } ?? []
    }

    func count(at agent: IPAddress) -> Int { numberOfAgent[agent].map { rows[Int($0)].count } ?? 0 }

    func filter(_ isIncluded: (HostObservation) -> Bool) -> [HostObservation] {
        numberOfAgent.keys.flatMap { self[agent: $0].filter(isIncluded) }
    }

    /// - Returns: the observation with the same key before the merge; nil if there is none.
    mutating func merge(_ new: HostObservation) -> HostObservation? {
        guard let (row, position) = find(new.key) else { return nil }
        let old = HostObservation(rows[row][position], agent: new.key.agent)
        var merged = old
        merged.merge(new)
        rows[row][position] = PackedObservation(merged)
        return old
    }

    mutating func insert(_ new: HostObservation) {
        let number = numberOfAgent[new.key.agent] ?? add(agent: new.key.agent)
        let known = positions(of: new.key.mac, in: number)
        if known.isEmpty { numbersOfMAC[new.key.mac].append(number) }
        rows[Int(number)].insertGrowingSlowly(PackedObservation(new), at: known.upperBound)
    }

    mutating func remove(_ key: HostObservation.Key) {
        guard let (row, position) = find(key) else { return }
        let number = UInt32(row)
        rows[row].remove(at: position)
        if positions(of: key.mac, in: number).isEmpty { numbersOfMAC[key.mac].removeAll { $0 == number } }
        // A flood of forged addresses must not leave its capacity behind.
        if rows[row].count <= rows[row].capacity / 4 { rows[row] = rows[row].map(\.self) }
        guard rows[row].isEmpty else { return }
        numberOfAgent[key.agent] = nil
        freeNumbers.append(number)
    }

    private mutating func add(agent: IPAddress) -> UInt32 {
        let number = freeNumbers.popLast() ?? UInt32(rows.count)
        if number == rows.count {
            rows.append([])
            agents.append(agent)
        }
        agents[Int(number)] = agent
        numberOfAgent[agent] = number
        return number
    }

    private func find(_ key: HostObservation.Key) -> (row: Int, position: Int)? {
        guard let number = numberOfAgent[key.agent] else { return nil }
        let row = Int(number)
        let position = positions(of: key.mac, in: number).first {
            HostObservation(rows[row][$0], agent: key.agent).key == key
        }
        return position.map { (row, $0) }
    }

    private func positions(of mac: MACAddress, in number: UInt32) -> Range<Int> {
        let row = rows[Int(number)]
        var low = 0
        var high = row.count
        while low < high {
            let middle = (low + high) / 2
            if row[middle].mac < mac { low = middle + 1 } else { high = middle }
        }
        while high < row.count, row[high].mac == mac { high += 1 }
        return low..<high
    }

    private func unpacked(_ positions: Range<Int>, of number: UInt32) -> [HostObservation] {
        positions.map { HostObservation(rows[Int(number)][$0], agent: agents[Int(number)]) }
    }
}

extension [PackedObservation] {
    /// By a quarter instead of doubling.
    fileprivate mutating func insertGrowingSlowly(_ new: Element, at position: Int) {
        if count == capacity { reserveCapacity(count + count / 4 + 4) }
        insert(new, at: position)
    }
}

/// For keys most of which have one value, which then needs no array.
struct SparseMultimap<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private var single: [Key: Value] = [:]
    private var several: [Key: [Value]] = [:]

    var keys: [Key] { Array(single.keys) + several.keys }

    func hasSeveral(_ key: Key) -> Bool { several[key] != nil }

    subscript(key: Key) -> [Value] {
        get { single[key].map { [$0] } ?? several[key] ?? [] }
        set {
            single[key] = newValue.count == 1 ? newValue[0] : nil
            several[key] = newValue.count > 1 ? newValue : nil
        }
    }
}
