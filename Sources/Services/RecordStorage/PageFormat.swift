// The stored form of a page: `{"version":1,"records":{ID:VALUE}}`, optionally compressed with gzip.

internal import ClusterStore
package import JSON

struct StoredPage {
    let records: JSONObject
    /// The text of each record, with its ID; nil if the page repeats an ID or has other objects too.
    let members: [[UInt8]]?

    func decodedRecords<Value>(_ convert: (JSONValue) -> Value) -> [DecodedRecord<Value>] {
        records.members.enumerated().map { index, record in
            let member = members?[index] ?? PageFormat.member(record.name, record.value)
            return DecodedRecord(id: record.name, member: member, value: convert(record.value))
        }
    }
}

struct DecodedRecord<Value: Sendable>: Sendable {
    let id: String
    /// Its text, with the ID.
    let member: [UInt8]
    let value: Value
}

enum PageFormat {
    private static let version = JSONValue.number(1)
    private static let bytesMax = 4 << 20

    static func member(_ id: String, _ value: JSONValue) -> [UInt8] {
        JSONValue.string(id).bytes(indent: 0) + [UInt8(ascii: ":")] + value.bytes(indent: 0)
    }

    static func encode(_ records: JSONObject, key: String, compressed: Bool) throws -> [UInt8] {
        var page = JSONObject()
        page.set("version", version)
        page.set("records", .object(records))
        let bytes = Array(JSONValue.object(page).text(indent: 0).utf8)
        return compressed ? try Compression.compress(bytes, name: key) : bytes
    }

    /// - Parameter members: the text of each record, with its ID.
    static func encode(members: [[UInt8]], key: String, compressed: Bool) throws -> [UInt8] {
        var bytes = Array(#"{"version":\#(version.text(indent: 0)),"records":{"#.utf8)
        for (index, member) in members.enumerated() {
            if index > 0 { bytes.append(UInt8(ascii: ",")) }
            bytes += member
        }
        bytes += "}}".utf8
        return compressed ? try Compression.compress(bytes, name: key) : bytes
    }

    static func decode(_ stored: [UInt8], key: String) throws -> StoredPage {
        let isCompressed = stored.starts(with: Compression.signature)
        let bytes = isCompressed ? try Compression.decompress(stored, name: key, bytesMax: bytesMax) : stored
        let (value, members) = try RelaxedJSON.parse(bytes, sizeMax: bytesMax, quotingMembersAtDepth: 2)
        let page = value.object
        guard page?["version"] == version, let records = page?["records"]?.object else {
            throw RecordStoreError(description: "expected a page of version 1; a newer release may have written it")
        }
        return StoredPage(records: records, members: members.count == records.count ? members : nil)
    }
}

/// For owners that assign their records to pages themselves.
extension RecordBackend {
    package func writePage(_ records: JSONObject, key: String) async throws {
        try await write(key, try PageFormat.encode(records, key: key, compressed: needsCompression))
    }

    package func decodePage(_ bytes: [UInt8], key: String) throws -> JSONObject {
        try PageFormat.decode(bytes, key: key).records
    }
}
