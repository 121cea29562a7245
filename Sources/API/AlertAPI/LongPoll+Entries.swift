// Reads the entries that a long poll selects, and refuses to continue across discarded ones.

internal import AgentRecords
internal import APISupport
internal import Bytes
internal import EventLogs
internal import HTTPRouter
internal import Labels
internal import QueryScope
internal import ResponseCodes
internal import SFlow

extension LongPoll {
    func entries<Record>(of log: RecordLog<Record>, in scope: LabelScope) async throws -> [Numbered<Record>] {
        guard let after else { return await read(log, in: scope, after: nil) }
        func hasGap(after id: Int64) -> Bool {
            log.discarded.includesAny(after: id, about: names, from: scope.includes)
        }
        // An ID that was never used is from an earlier run of the server.
        guard (0..<log.nextID).contains(after) else {
            return await read(log, in: scope, after: hasGap(after: -1) ? log.safeStart(limit: limit) : -1)
        }
        if hasGap(after: after) { throw gap(after: after) }
        let found: [Numbered<Record>] = await read(log, in: scope, after: after)
        // More entries than the log retains can arrive while the request waits.
        if found.last?.id != after + 1, hasGap(after: after) { throw gap(after: after) }
        return found
    }

    private func gap(after id: Int64) -> HTTPProblem {
        let message: String =
            "entries after \(idName)=\(id) were discarded before they were read; continue with \(idName)=-1, "
            + "and poll for more at once or raise flows.memory or events.memory"
        return HTTPProblem(410, message, code: .recordsDiscarded)
    }

    private func read<Record>(_ log: RecordLog<Record>, in scope: LabelScope, after first: Int64?) async
        -> [Numbered<Record>]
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
            after = newest.id
        } while ContinuousClock.now < deadline
        return []
    }
}

extension LabelScope {
    /// Entries of the entire fabric are in every scope.
    fileprivate func includes(_ origin: Place) -> Bool {
        if isEverything || origin.agent == Place.fabric.agent { return true }
        guard case .numbered(let source) = origin.source, source.isInterface else {
            return contains(origin.agent, port: 0)
        }
        return contains(origin.agent, port: source.index)
    }
}
