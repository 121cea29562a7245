// The route that downloads recorded datagrams.

internal import Bytes
internal import Capture
internal import HTTPRouter
internal import History
internal import NIOCore
internal import QueryDistribution
internal import Transport

extension HistoryRoutes {
    static func capture(_ context: APIContext) -> Route {
        // Without users, `admin` has the same conditions as changes to BGP.
        Route(
            .get, "/history/capture/{agents}/pcapng", needs: .admin, group: group, summary: "Download the datagrams of a past interval",
            details: """
                A pcapng file with the original arrival times and source addresses, for Wireshark or `--replay`. Sampled headers may contain \
                payload. In downsampled intervals each packet has a comment such as `weight=16`, and the response has a `Warning` header.
                """,
            pathParameters: [RestAPI.agents], queryParameters: interval, answer: .file, problems: problems
        ) { request in
            let interval = try request.interval(now: context.queries.now), agents = try await agents(of: request, context)
            return try await readingHistory {
                let pages = try await context.queries.history.datagrams(of: agents, in: interval)
                // The oldest datagrams are the most downsampled ones.
                let body = CaptureBody(pages, first: try await pages.next() ?? [])
                request.warn(gaps: pages.gaps, oneIn: await pages.oneIn)
                let headers: HTTPHeaderFields = [
                    "content-type": "application/x-pcapng", "cache-control": "no-cache, no-store",
                    "content-disposition": "attachment; filename=\"sflow-\(interval.lowerBound / 1_000_000).pcapng\"",
                ]
                return HTTPResponse(status: 200, headers: headers, body: .stream(HTTPBodyStream { try await body.next() }))
            }
        }
    }
}

private actor CaptureBody {
    private let pages: DatagramPages
    private var page: ArraySlice<PastDatagram>
    private var bytes = PCAPNGEncoding.fileHeader

    private static let pieceBytes = 64 << 10

    init(_ pages: DatagramPages, first: [PastDatagram]) { (self.pages, page) = (pages, first[...]) }

    func next() async throws -> ByteBuffer? {
        if page.isEmpty { page = try await pages.next()?[...] ?? [] }
        while bytes.count < CaptureBody.pieceBytes, let datagram = page.popFirst() {
            // The collector's address and the source port are not recorded.
            let destination = datagram.udpSource.isIPv6 ? IPAddress(v6High: 0, low: 1) : IPAddress(v4: 0x7F00_0001)
            PCAPNGEncoding.appendPacket(
                arrivalNanoseconds: datagram.arrival,
                UDPEndpoints(source: datagram.udpSource, sourcePort: 6343, destination: destination, destinationPort: 6343),
                payload: datagram.bytes.span.bytes, comment: datagram.weight > 1 ? "weight=\(datagram.weight)" : nil, to: &bytes)
        }
        defer { bytes.removeAll(keepingCapacity: true) }
        return bytes.isEmpty ? nil : ByteBuffer(bytes: bytes)
    }
}
