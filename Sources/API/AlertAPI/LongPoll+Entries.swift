// Reads the entries that a long poll selects, and refuses to continue across discarded or lost ones.

internal import AgentRecords
internal import APISupport
internal import Bytes
internal import EventLogs
internal import HTTPRouter
internal import Labels
internal import QueryScope
internal import ResponseCodes
internal import SFlow
internal import Transport

extension LongPoll {
    func entries<Record>(of log: RecordLog<Record>, in scope: LabelScope) async throws -> [Numbered<Record>] {
        guard let after else { return await read(log, in: scope, after: nil, timeout: timeout) }
        // An ID that was never used is from an earlier run of the server.
        guard (0..<log.nextID).contains(after) else { return await firstEntries(of: log, in: scope) }
        if hasGap(in: log, scope, after: after) { throw gap(after: after) }
        var found: [Numbered<Record>] = await read(log, in: scope, after: after, timeout: timeout)
        let losses: [Int64] = log.discarded.lossIDs(after: after, about: names)
        // Entries may have arrived between that read and a loss.
        if !losses.isEmpty { found = await read(log, in: scope, after: after, timeout: .zero) }
        // More entries than the log retains can arrive while the request waits.
        if found.last?.id != after + 1, hasGap(in: log, scope, after: after) { throw gap(after: after) }
        guard let firstLoss = losses.first, limit != 0 else { return found }
        let nextEntry: Int64 = found.last?.id ?? .max
        // The error comes when the client has all earlier entries, so that it can continue without missing any.
        guard let reachedLoss = losses.last(where: { $0 < nextEntry }) else {
            return found.filter { $0.id < firstLoss }
        }
        throw loss(after: after, continuingWith: reachedLoss)
    }

    /// The response must take a new client beyond the last loss. Otherwise one that restarts after each error would
    /// never get there.
    private func firstEntries<Record>(of log: RecordLog<Record>, in scope: LabelScope) async -> [Numbered<Record>] {
        let start: Int64 = hasGap(in: log, scope, after: -1) ? log.safeStart(limit: limit) : -1
        guard let lastLoss = log.discarded.lossIDs(after: start, about: names).last else {
            return await read(log, in: scope, after: start, timeout: timeout)
        }
        var newest: [Numbered<Record>] = await read(log, in: scope, after: nil, timeout: .zero)
        guard let oldest = newest.last, oldest.id < lastLoss else {
            return await read(log, in: scope, after: lastLoss, timeout: timeout)
        }
        // Clients continue with the ID of the first entry, which must not be before the loss.
        newest[0] = Numbered(id: max(newest[0].id, lastLoss), record: newest[0].record)
        return newest
    }

    private func hasGap<Record>(in log: RecordLog<Record>, _ scope: LabelScope, after id: Int64) -> Bool {
        log.discarded.includesAny(after: id, about: names, from: scope.includes)
    }

    private func gap(after id: Int64) -> HTTPProblem {
        let message: String =
            "entries after \(idName)=\(id) were discarded before they were read; continue with \(idName)=-1, "
            + "and poll for more at once or raise flows.memory or events.memory"
        return problem(message, continuingWith: -1)
    }

    private func loss(after id: Int64, continuingWith next: Int64) -> HTTPProblem {
        let message: String =
            "entries after \(idName)=\(id) may have been lost before they got an ID, because a node failed or "
            + "reached a limit; continue with \(idName)=\(next)"
        return problem(message, continuingWith: next)
    }

    private func problem(_ message: String, continuingWith id: Int64) -> HTTPProblem {
        HTTPProblem(410, message, code: .recordsDiscarded, headers: ["weir-continue-id": "\(id)"])
    }

    private func read<Record>(_ log: RecordLog<Record>, in scope: LabelScope, after first: Int64?, timeout: Duration)
        async -> [Numbered<Record>]
    {
        if scope.isEverything {
            return await log.records(.init(after: first, limit: limit, subjects: names), timeout: timeout)
        }
        let deadline = ContinuousClock.now + timeout
        var after: Int64? = first
        repeat {
            let remaining: Duration = max(.zero, deadline - .now)
            let all = await log.records(.init(after: after, limit: nil, subjects: names), timeout: remaining)
            let selected: [Numbered<Record>] = all.filter { scope.includes($0.record.origin) }
            guard selected.isEmpty, let newest = all.first else {
                let count: Int = limit ?? selected.count
                return Array(first == nil ? selected.prefix(count) : selected.suffix(count))
            }
            if let first, !log.discarded.lossIDs(after: first, about: names).isEmpty { break }
            after = newest.id
        } while ContinuousClock.now < deadline
        return []
    }
}

extension LabelScope {
    /// Entries of the entire fabric are in every scope.
    fileprivate func includes(_ origin: Place) -> Bool {
        if isEverything { return true }
        if origin.agent == Place.fabric.agent { return true }
        guard case .numbered(let source) = origin.source, source.isInterface else {
            return contains(origin.agent, port: 0)
        }
        return contains(origin.agent, port: source.index)
    }
}
