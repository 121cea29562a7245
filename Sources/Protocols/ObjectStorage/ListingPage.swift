// The pages of a listing.

internal import Timestamps

/// The position at which a listing continues.
enum ListingCursor: Equatable {
    case startAfter(key: String)
    case continuation(token: String)
}

/// A response to ListObjectsV2.
struct ListingPage {
    private(set) var objects: [ListedObject] = []
    /// The start of the next page, or nil on the last one.
    private(set) var next: ListingCursor?

    init(_ body: [UInt8], prefix: String) throws {
        let invalid = ObjectStoreError("cannot list the bucket: the response is not an S3 listing")
        guard let result = XMLFragment(body).elements("ListBucketResult").first else { throw invalid }
        for object in result.elements("Contents") {
            guard let key = object["Key"]?.utf8, key.starts(with: prefix.utf8) else { throw invalid }
            guard let modified = object["LastModified"].flatMap(Timestamp.milliseconds(rfc3339:)) else { throw invalid }
            let name = String(decoding: key.dropFirst(prefix.utf8.count), as: UTF8.self)
            objects.append(ListedObject(name: name, modified: modified, etag: unquoted(object["ETag"])))
        }
        guard result["IsTruncated"] == "true" else { return }
        if let last = objects.last, Self.survivesXML(last.name) {
            next = .startAfter(key: prefix + last.name)
        } else {
            // A page may be empty, for example if it covers only the delete markers of a versioned bucket.
            guard let token = result["NextContinuationToken"], !token.isEmpty else { throw invalid }
            next = .continuation(token: token)
        }
    }

    /// Whether a listed name is exact. Servers replace characters that XML cannot hold, and continuing after such a
    /// name would skip objects.
    private static func survivesXML(_ name: String) -> Bool {
        !name.unicodeScalars.contains("\u{FFFD}")
    }
}

func unquoted(_ etag: String?) -> String { etag?.filter { $0 != "\"" } ?? "" }
