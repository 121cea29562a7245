// Splits a request target, alike for both protocols.

internal import Bytes

/// The path and the query of a request target (RFC 9112, section 3.2), both still percent-encoded, except for
/// characters that need no encoding: limits that are chosen by path would otherwise miss `/%65vents/`, which is `/events/` (RFC 3986, section 6.2.2.2).
struct RequestTarget: Equatable {
    var path: String
    var query: String?

    /// Accepts the origin form (`/a?b`), the absolute form (`http://host/a?b`, as sent to proxies) and `*`; drops a fragment,
    /// which targets should not have. Nil for anything else.
    init?(_ target: String) {
        // Scalars, because a delimiter can form one `Character` with its neighbour.
        var rest = target.unicodeScalars[...]
        if rest.first != "/" && target != "*" {
            guard let authority = Self.afterScheme(target[...]) else { return nil }
            rest = authority.unicodeScalars.drop { $0 != "/" && $0 != "?" && $0 != "#" }
        }
        rest = rest.prefix { $0 != "#" }
        let path = rest.prefix { $0 != "?" }
        self.path = path.isEmpty ? "/" : PercentCoding.normalize(Substring(path))
        query = path.endIndex < rest.endIndex ? PercentCoding.normalize(Substring(rest[path.endIndex...].dropFirst())) : nil
    }

    private static func afterScheme(_ target: Substring) -> Substring? {
        for scheme in ["http://", "https://"] where equalIgnoringCase(target.prefix(scheme.count), scheme) {
            return target.dropFirst(scheme.count)
        }
        return nil
    }
}
