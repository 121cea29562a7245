// The path-style URLs of a bucket.

internal import Bytes

/// A URL in the form that is signed: parameters are sorted, and all but unreserved characters are percent-encoded.
struct CanonicalURL {
    let scheme: String
    /// The value of the Host header, which includes any port but the default.
    let host: String
    var path: String
    var query = ""

    var text: String { "\(scheme)://\(host)\(path)" + (query.isEmpty ? "" : "?" + query) }
}

package struct BucketAddress: Sendable {
    private let bucketURL: CanonicalURL
    /// Empty, or ends with a slash.
    let prefix: String

    package init(_ url: String) throws {
        let invalid = ObjectStoreError("expected https://HOST/BUCKET[/PREFIX], without credentials or parameters")
        let parts = url.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
        guard parts.count >= 3, ["http://", "https://"].contains(where: url.hasPrefix) else { throw invalid }
        guard !url.utf8.contains(where: "@?#".utf8.contains) else { throw invalid }
        let path = try parts.dropFirst(2).map { part in
            // libcurl and some servers would resolve these as in a file system.
            guard let name = PercentCoding.decodeExactly(part), name != ".", name != "..",
                !name.utf8.contains(UInt8(ascii: "/"))
            else {
                throw invalid
            }
            return name
        }
        let scheme = String(parts[0].dropLast())
        let defaultPort = scheme == "https" ? ":443" : ":80"
        let host = parts[1].hasSuffix(defaultPort) ? String(parts[1].dropLast(defaultPort.count)) : parts[1]
        bucketURL = CanonicalURL(scheme: scheme, host: host, path: "/" + PercentCoding.encode(path[0]))
        prefix = path.dropFirst().map { $0 + "/" }.joined()
    }

    func url(of key: String) -> CanonicalURL {
        var url = bucketURL
        url.path += "/" + PercentCoding.encode(prefix + key, except: PercentCoding.unreservedPunctuation + "/")
        return url
    }

    func url(listing keyPrefix: String, from cursor: ListingCursor?) -> CanonicalURL {
        var parameters = ["list-type": "2", "prefix": prefix + keyPrefix]
        switch cursor {
        case .startAfter(let key): parameters["start-after"] = key
        case .continuation(let token): parameters["continuation-token"] = token
        case nil: break
        }
        var url = bucketURL
        url.query = canonicalQuery(parameters)
        return url
    }
}

/// Whether a region is safe to use in a host name, a header and a log line.
func isRegionName(_ text: String) -> Bool {
    let dnsLabelLengths = 1...63
    guard dnsLabelLengths.contains(text.utf8.count) else { return false }
    return text.allSatisfy { $0.isLetter || $0.isNumber || "-_".contains($0) }
}

func canonicalQuery(_ parameters: [String: String]) -> String {
    parameters.sorted { $0.key < $1.key }.map { "\($0.key)=\(PercentCoding.encode($0.value))" }.joined(separator: "&")
}
