// Requests to a node about the archives in its bucket.

internal import Wire

struct BucketResponse<Value: WireCodable & Sendable>: Sendable {
    /// nil if nothing could be read.
    let value: Value?
    /// Why all or a part could not be read.
    let failure: String?
}

extension BucketResponse: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(value)
        writer.write(failure)
    }

    init(from reader: inout WireReader) throws(WireError) {
        value = try reader.value(Value?.self)
        failure = try reader.value(String?.self)
    }
}

struct ArchiveListRequest: HistoryRequest {
    /// The archives of the nodes that respond themselves.
    let present: [UInt64]

    static let number: UInt8 = 91
    static let needsMemory = false

    func respond(_ context: ScanContext) -> BucketResponse<[ArchiveVersion]> {
        let archives = context.store.archives
        return BucketResponse(value: archives?.versions(except: Set(present)), failure: archives?.readFailure)
    }
}

extension ArchiveListRequest {
    func encode(into writer: inout WireWriter) { writer.write(present) }
    init(from reader: inout WireReader) throws(WireError) { present = try reader.value() }
}

/// In a message, ``AnyHistoryRequest/archivePrefix`` precedes the number of such a request.
package protocol AddressedToArchive {}

/// Any request, to an archive instead of the node's own history.
struct ArchiveRequest<Request: HistoryRequest>: HistoryRequest, AddressedToArchive {
    let version: ArchiveVersion
    let request: Request

    static var number: UInt8 { Request.number }
    static var needsMemory: Bool { Request.needsMemory }

    func respond(_ context: ScanContext) throws -> BucketResponse<Request.Response> {
        BucketResponse(value: try read(context), failure: context.store.archives?.failure(of: version))
    }

    private func read(_ context: ScanContext) throws -> Request.Response? {
        guard let archives = context.store.archives else { return nil }
        guard let store = archives.open(version, with: contents) else { return nil }
        let failedBefore = archives.failedReadCount
        let response = try request.respond(context.reading(store))
        // If this node has lost the bucket, another one may still reach it.
        return archives.failedReadCount == failedBefore ? response : nil
    }

    private var contents: ArchiveContents {
        if request is FactPagesRequest { return .facts }
        // The status of the history takes a survey to every archive.
        return request is SurveyRequest && request.namedAgents == nil ? .index : .namesAndCoverage
    }
}

extension ArchiveRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(version)
        writer.write(request)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(version: try reader.value(), request: try reader.value())
    }
}

extension HistoryRequest {
    package static var archiveRequestType: any HistoryRequest.Type { ArchiveRequest<Self>.self }
}
