// Election among the processes of one machine: whoever holds the lock leads. A process that hangs keeps its lock, so it also writes a
// lease into the locked file, again and again. When others see the same lease for too long, one of them replaces the file.

internal import Clocks
internal import DataFiles
internal import JSON

actor FileElection: Election {
    private static let lockName = "leader.lock"
    private static let leaderName = "leader.json"
    /// Held while somebody begins to lead, so that nobody breaks the lock of the next leader.
    private static let changeName = "change.lock"
    /// Time for which a leader believes in its lease, and after which others take one that has not changed for lost.
    fileprivate static let leaseTime = Duration.seconds(3), patience = Duration.seconds(5)

    private let candidate: Candidate
    private let directory: DataDirectory
    private let time: JobClock
    private let pause: Duration
    private var held: Held?
    /// The leader's lease as it was seen last, and since when it is the same.
    private var seen: (lease: Lease, since: Duration)?

    fileprivate struct Held {
        let lock: FileLock
        let term: Int64
        var lease: Lease
        /// nil if the file cannot be written, as on a full disk: then only the lock counts.
        var until: Duration?
    }

    init(_ candidate: Candidate, in directory: DataDirectory, time: JobClock, pause: Duration) {
        self.candidate = candidate
        self.directory = directory
        self.time = time
        self.pause = pause
    }

    func turn() async throws(StoreFault) -> ElectionTurn {
        if var held, held.lock.isInPlace, held.until.map({ time.elapsed() < $0 }) ?? true {
            held.renew(at: time.elapsed())
            self.held = held
            return mine(held)
        }
        held = nil
        let directory = directory
        let candidate = candidate
        let lost = lostLease
        let begin = time.elapsed()
        let (mine, last, lease) = try await onFileThread { () throws(StoreFault) in
            let change = try asFault { () throws(StoreError) in try directory.lock(FileElection.changeName) }
            return try withExtendedLifetime(change) { () throws(StoreFault) in
                if change != nil, let lost, try Lease(in: directory) == lost {
                    try asFault { () throws(StoreError) in try directory.breakLock(FileElection.lockName) }
                }
                let lock = change == nil ? nil : try FileElection.lock(directory)
                let last = try FileElection.last(in: directory)
                guard let lock else { return (nil as Held?, last, try Lease(in: directory)) }
                let reign = try FileElection.succeed(last, candidate, in: directory)
                var held = Held(lock: lock, term: reign.term, lease: Lease(term: reign.term, number: 0))
                held.renew(at: begin)
                return (held, reign, nil)
            }
        }
        held = mine
        if let mine { return self.mine(mine) }
        note(lease, of: last)
        return ElectionTurn(standing: .others(leader: last.leader, term: last.term), pause: pause)
    }

    func resign() { held = nil }

    private func mine(_ held: Held) -> ElectionTurn {
        ElectionTurn(standing: .mine(term: held.term, until: held.until), pause: pause)
    }

    // MARK: Leases

    /// What a leader writes into the locked file: its term, and a number that grows. What the leader of an
    /// earlier term has left there does not count.
    fileprivate struct Lease: Hashable, Sendable {
        let term: Int64
        var number: Int64

        /// Always as long, so that a shorter one leaves nothing of a longer one.
        var bytes: [UInt8] {
            [term, number].flatMap { value in
                let digits = Array(String(value).utf8)
                return Array(repeating: UInt8(ascii: " "), count: 20 - digits.count) + digits
            } + [UInt8(ascii: "\n")]
        }

        init(term: Int64, number: Int64) { (self.term, self.number) = (term, number) }

        /// nil when there is none.
        init?(in directory: DataDirectory) throws(StoreFault) {
            guard let bytes = try directory.bytes(lockName, sizeMax: 4096) else { return nil }
            let numbers = String(decoding: bytes, as: UTF8.self).split { $0 == " " || $0 == "\n" }.compactMap { Int64($0) }
            guard numbers.count == 2 else { return nil }
            self.init(term: numbers[0], number: numbers[1])
        }
    }

    private func note(_ lease: Lease?, of reign: Reign) {
        guard let lease, lease.term == reign.term else { return seen = nil }
        if seen?.lease != lease { seen = (lease, time.elapsed()) }
    }

    /// The lease of a leader that hangs.
    private var lostLease: Lease? { seen.flatMap { time.elapsed() - $0.since >= FileElection.patience ? $0.lease : nil } }

    private struct Reign {
        let leader: Candidate?
        let term: Int64
    }

    private static func lock(_ directory: DataDirectory) throws(StoreFault) -> FileLock? {
        let lock = try asFault { () throws(StoreError) in try directory.lock(lockName) }
        // The file was removed between opening and locking: the next turn creates a new one.
        return lock?.isInPlace == true ? lock : nil
    }

    private static func last(in directory: DataDirectory) throws(StoreFault) -> Reign {
        guard let bytes = try directory.bytes(leaderName, sizeMax: 4096) else { return Reign(leader: nil, term: 0) }
        let reader = try AnswerReader(bytes, source: "\(directory.path)/\(leaderName)")
        let term = try reader.required("term", try reader.number("term"))
        guard term > 0 else { throw StoreFault(.damaged, "\(directory.path)/\(leaderName): the leader term must be positive") }
        return Reign(leader: try Candidate(reader), term: term)
    }

    private static func succeed(
        _ last: Reign, _ candidate: Candidate, in directory: DataDirectory
    ) throws(StoreFault) -> Reign {
        guard last.term < .max else {
            throw StoreFault(.damaged, "\(directory.path)/\(leaderName): the leader term has reached its maximum")
        }
        let document = JSONValue.object([
            "name": .string(candidate.name), "address": .string(candidate.address), "term": .number64(last.term + 1),
        ])
        let bytes = document.bytes(indent: 0) + [UInt8(ascii: "\n")]
        try asFault { () throws(StoreError) in try directory.replace(leaderName, with: bytes) }
        return Reign(leader: candidate, term: last.term + 1)
    }
}

extension FileElection.Held {
    fileprivate mutating func renew(at now: Duration) {
        lease.number += 1
        do throws(SystemError) {
            try lock.note(lease.bytes)
            until = now + FileElection.leaseTime
        } catch {
            // A lease that others have seen ends. Without one, the lock counts alone.
        }
    }
}

extension DataDirectory {
    /// nil when the file does not exist.
    func bytes(_ name: String, sizeMax: Int) throws(StoreFault) -> [UInt8]? {
        let reading: Reading?
        do throws(SystemError) {
            reading = try read(name, sizeMax: sizeMax)
        } catch {
            throw StoreFault(StoreError(cannot: "read \(path)/\(name)", error))
        }
        switch reading {
        case nil: return nil
        case .bytes(let bytes)?: return bytes
        case .notAFile?: throw StoreFault(.damaged, "\(path)/\(name) is not a file")
        case .tooLarge?: throw StoreFault(.damaged, "\(path)/\(name) is larger than \(sizeMax) bytes")
        }
    }
}

/// Converts errors of file operations into faults of the store.
func asFault<Value>(_ body: () throws(StoreError) -> Value) throws(StoreFault) -> Value {
    do throws(StoreError) {
        return try body()
    } catch {
        throw StoreFault(error)
    }
}
