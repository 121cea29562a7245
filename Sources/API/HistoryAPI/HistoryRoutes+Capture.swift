// The route that downloads recorded datagrams.

internal import APISupport
internal import Bytes
internal import Capture
internal import History
internal import HTTPRouter
internal import Labels
internal import NIOCore
internal import QueryDistribution
internal import QueryScope
internal import TrafficQueries
internal import Transport

extension HistoryRoutes {
    var capture: Route {
        Route(
            .get, "/history/capture/{agents}/pcapng", needs: .admin, group: HistoryParameters.group,
            summary: "Download the datagrams of a past interval",
            details: """
                A pcapng file with the original arrival times and source addresses, for Wireshark or `--replay`. \
                Sampled headers may contain \
                payload. In downsampled intervals each packet has a comment such as `weight=16`, and the response has \
                a `Warning` header. \
                Gaps are listed in the comments of the file's sections.
                """,
            pathParameters: [.agents], queryParameters: HistoryParameters.interval + [.labelTime], answer: .file,
            problems: Route.historyProblems
        ) { request in
            let interval = try request.interval(now: traffic.now)
            let named = try await resolver.namedAgents(of: request)
            let selected = try await resolver.restrict(named, toLabelsOf: request, during: interval)
            // The capture has all datagrams of a switch that is selected at any time.
            let ports = selected.restriction.dated?.ports ?? selected.restriction.ports ?? [:]
            let agents = selected.base.restricted(to: PortRestriction(ports: selected.restriction.ports))
            guard ports.values.allSatisfy({ $0 == .all }) else {
                throw HTTPProblem.badRequest(
                    "a datagram has samples of all ports, so labels must select entire switches")
            }
            return try await readingHistory {
                let pages = try await traffic.reader(for: request).history.datagrams(of: agents, in: interval)
                // The oldest datagrams are the most downsampled ones.
                let first = try await pages.next() ?? []
                let gaps = await pages.gaps
                let body = CaptureBody(pages, first: first, gaps: gaps, unreadable: await pages.unreadable)
                request.warn(gaps: gaps, oneIn: await pages.oneIn)
                let headers: HTTPHeaderFields = [
                    "content-type": "application/x-pcapng", "cache-control": "no-cache, no-store",
                    "content-disposition": "attachment; filename=\"sflow-\(interval.lowerBound / 1_000_000).pcapng\"",
                ]
                return HTTPResponse(
                    status: 200, headers: headers, body: .stream(HTTPBodyStream { try await body.next() }))
            }
        }
    }
}

private actor CaptureBody {
    private let pages: DatagramPages
    private var page: ArraySlice<PastDatagram>
    private var bytes: [UInt8]
    /// The unreadable times that the file mentions already.
    private var reported: Intervals

    private static let pieceBytes = 64 << 10
    private static let gapsPerCommentMax = 100

    init(_ pages: DatagramPages, first: [PastDatagram], gaps: [HistoryGap], unreadable: Intervals) {
        self.pages = pages
        page = first[...]
        reported = unreadable
        bytes = CaptureBody.section(gaps: gaps.map(\.text))
    }

    private static func section(gaps: [String]) -> [UInt8] {
        let lines = gaps.prefix(gapsPerCommentMax).map { "gap \($0)" }
        let rest = gaps.count - lines.count
        return PCAPNGEncoding.sectionHeader(
            comment: lines.isEmpty ? nil : lines.joined(separator: "\n") + (rest > 0 ? "\nand \(rest) more gaps" : ""))
    }

    func next() async throws -> ByteBuffer? {
        if page.isEmpty {
            page = try await pages.next()?[...] ?? []
            // The response's headers have been sent, so only the file can report damage that is found now.
            let found = await pages.unreadable.subtracting(reported)
            if !found.isEmpty { bytes += CaptureBody.section(gaps: found.ranges.map(TimeText.text)) }
            reported.formUnion(found)
        }
        while bytes.count < CaptureBody.pieceBytes, let datagram = page.popFirst() {
            // The collector's address and the source port are not recorded.
            let destination = datagram.udpSource.isIPv6 ? IPAddress(v6High: 0, low: 1) : IPAddress(v4: 0x7F00_0001)
            PCAPNGEncoding.appendPacket(
                arrivalNanoseconds: datagram.arrival,
                UDPEndpoints(
                    source: datagram.udpSource, sourcePort: 6343, destination: destination, destinationPort: 6343),
                payload: datagram.bytes.span.bytes, comment: datagram.weight > 1 ? "weight=\(datagram.weight)" : nil,
                to: &bytes)
        }
        defer { bytes.removeAll(keepingCapacity: true) }
        return bytes.isEmpty ? nil : ByteBuffer(bytes: bytes)
    }
}
