// Matches paths against patterns. The patterns are compiled into a tree of segments once; a look-up decodes each
// segment of the path exactly once, and prefers a fixed name to a parameter.

internal import Bytes

/// A segment of a path is not properly percent-encoded.
struct MalformedPath: Error {
    let segment: Substring
}

struct PathTree<Value: Sendable>: Sendable {
    private var fixed: [String: PathTree] = [:]
    /// The child for a `{parameter}` segment, at most one. An array because a structure cannot contain itself.
    private var parameter: [PathTree] = []
    /// The child for a `{parameter*}`, which stands for the rest of the path, at most one.
    private var rest: [PathTree] = []
    private var values: [Value] = []

    /// The names of a pattern's parameters, in order.
    static func parameterNames(of pattern: String) -> [String] {
        segments(pattern).filter { $0.hasPrefix("{") }.map {
            String($0.dropFirst().dropLast($0.hasSuffix("*}") ? 2 : 1))
        }
    }

    mutating func insert(_ value: Value, at pattern: String) { insert(value, PathTree.segments(pattern)[...]) }

    /// The values of the matching pattern, and those of its parameters: decoded, except for a final `{parameter*}`.
    func find(_ path: String) throws(MalformedPath) -> (values: [Value], parameters: [String])? {
        var segments: [(encoded: Substring, decoded: String)] = []
        for segment in PathTree.segments(path) {
            guard let decoded = PercentCoding.decode(segment) else { throw MalformedPath(segment: segment) }
            segments.append((segment, decoded))
        }
        return find(segments[...], parameters: [])
    }

    private func find(
        _ segments: ArraySlice<(encoded: Substring, decoded: String)>, parameters: [String]
    ) -> (values: [Value], parameters: [String])? {
        guard let segment = segments.first else { return values.isEmpty ? nil : (values, parameters) }
        if let found = fixed[segment.decoded]?.find(segments.dropFirst(), parameters: parameters) { return found }
        if let found = parameter.first?.find(segments.dropFirst(), parameters: parameters + [segment.decoded]) {
            return found
        }
        return rest.first.map { ($0.values, parameters + [segments.map(\.encoded).joined(separator: "/")]) }
    }

    private mutating func insert(_ value: Value, _ segments: ArraySlice<Substring>) {
        guard let segment = segments.first else { return values.append(value) }
        if segment.hasPrefix("{"), segment.hasSuffix("*}") {
            if rest.isEmpty { rest = [PathTree()] }
            rest[0].insert(value, [])
        } else if segment.hasPrefix("{") {
            if parameter.isEmpty { parameter = [PathTree()] }
            parameter[0].insert(value, segments.dropFirst())
        } else {
            fixed[String(segment), default: PathTree()].insert(value, segments.dropFirst())
        }
    }

    /// Splits bytes, not characters: a combining mark after a slash must not hide it.
    private static func segments(_ path: String) -> [Substring] {
        path.utf8.dropFirst().split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map(Substring.init)
    }
}
