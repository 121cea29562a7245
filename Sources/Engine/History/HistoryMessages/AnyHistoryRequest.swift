// Lists the requests of the history and of all its readers, for messages between nodes.

internal import Billing
internal import CountingScans
package import History
internal import HostScans
internal import RDMAScans
internal import SamplingScans
package import Wire

/// A request of any type, as a message.
package struct AnyHistoryRequest: WireCodable, Sendable {
    package let request: any HistoryRequest
    /// Workers treat a download like any other request, so it arrives as one.
    package let queryClass: QueryClass

    /// No request has this number.
    private static let archivePrefix: UInt8 = 90
    package static let types: [any HistoryRequest.Type] =
        RequestTypes.history + RequestTypes.counting + RequestTypes.hosts + RequestTypes.sampling + RequestTypes.rdma
        + RequestTypes.billing

    package init(_ request: any HistoryRequest, as queryClass: QueryClass) {
        self.request = request
        self.queryClass = queryClass
    }

    package func encode(into writer: inout WireWriter) {
        if request is any AddressedToArchive { writer.write(byte: AnyHistoryRequest.archivePrefix) }
        writer.write(byte: type(of: request).number)
        request.encode(into: &writer)
        writer.write(queryClass == .job)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        var number = try reader.byte()
        let isForArchive = number == AnyHistoryRequest.archivePrefix
        if isForArchive { number = try reader.byte() }
        guard let type = AnyHistoryRequest.types.first(where: { $0.number == number }) else {
            throw reader.fault(.badValue)
        }
        request = try (isForArchive ? type.archiveRequestType : type).init(from: &reader)
        let isForJob: Bool = try reader.value()
        queryClass = isForJob ? .job : .request
    }
}
