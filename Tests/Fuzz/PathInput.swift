// Request targets. The route that a target reaches decides the permission, so it must be the route of the target
// decoded once.

import Bytes
@testable import HTTPRouter
@testable import Transport

private let tree = ["/bgp/route/{name}/json", "/group/{name}/json", "/group/json", "/app/{app}/html/{path*}"]
    .reduce(into: PathTree<String>()) { $0.insert($1, at: $1) }

func fuzzPath(_ input: [UInt8]) {
    let text = "/" + String(decoding: input, as: UTF8.self)
    guard let target = RequestTarget(text) else { return check(false, "a target that begins with a slash is accepted") }
    let raw = String(text.unicodeScalars.prefix { $0 != "#" && $0 != "?" })
    let expected = reference(raw)
    // Clients come through the transport; scripts and other coordinators do not.
    for path in [target.path, raw] {
        var found: [String]? = nil
        do {
            found = try tree.find(path).map { $0.values + $0.parameters.prefix(1) } ?? []
        } catch {}
        check(found == expected, "route and parameter are those of the path decoded once")
    }
}

/// The pattern and its first parameter; empty if there is no route, nil if the path is malformed.
private func reference(_ path: String) -> [String]? {
    let decoded = path.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map {
        PercentCoding.decode(Substring($0))
    }
    guard !decoded.contains(nil) else { return nil }
    let parts = decoded.dropFirst().compactMap { $0 }
    if parts.count == 4, parts[..<2] == ["bgp", "route"], parts[3] == "json" {
        return ["/bgp/route/{name}/json", parts[2]]
    }
    if parts.count == 3, parts[0] == "group", parts[2] == "json" { return ["/group/{name}/json", parts[1]] }
    if parts.count >= 4, parts[0] == "app", parts[2] == "html" { return ["/app/{app}/html/{path*}", parts[1]] }
    return parts == ["group", "json"] ? ["/group/json"] : []
}
