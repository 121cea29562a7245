// Finds the known word that a misspelt one probably means: settings, members of definitions, keys, metrics, parameters.

/// The names with the smallest edit distance, or else those that contain `name` as their first or last part (`--port`
/// for `--http-port`).
package func closest(to name: String, among candidates: some Sequence<String>, limit: Int = 3) -> [String] {
    let nearest = nearest(to: name, among: candidates, distanceMax: min(3, max(1, name.utf8.count / 3)))
    guard nearest.isEmpty, !name.isEmpty else { return Array(nearest.prefix(limit)) }
    let suffix = "." + name
    let prefix = name + "."
    let byteCount = name.utf8.count
    return Array(
        candidates.filter { $0.utf8.count > byteCount && ($0.hasSuffix(suffix) || $0.hasPrefix(prefix)) }.prefix(limit))
}

/// The candidate of which `name` is probably a misspelling: it differs in case, in one letter of a short word, or in
/// two of a long one. nil where `name` may be correct, as with names that differ only in digits.
package func slip(of name: String, among candidates: some Sequence<String>) -> String? {
    let count = name.utf8.count
    let near = nearest(to: name, among: candidates, distanceMax: count < 3 ? 0 : count < 8 ? 1 : 2)
    let letters = withoutDigits(name)
    return near.first { withoutDigits($0) != letters || $0.lowercased() == name.lowercased() }
}

/// "; did you mean a or b?", or an empty text.
package func didYouMean(_ candidates: [String]) -> String {
    candidates.isEmpty ? "" : "; did you mean \(enumeration(of: candidates))?"
}

/// "a, b or c".
package func enumeration(of words: [String]) -> String {
    guard words.count > 1, let last = words.last else { return words.first ?? "" }
    return words.dropLast().joined(separator: ", ") + " or " + last
}

/// All candidates at the smallest distance, in their order; upper and lower case are equal.
private func nearest(to name: String, among candidates: some Sequence<String>, distanceMax: Int) -> [String] {
    // No known word is longer, and the limit bounds the time for one word.
    guard name.utf8.count <= 256 else { return [] }
    let bytes = lowercasedBytes(name)
    let kinds = byteKinds(bytes)
    var best = distanceMax
    var nearest: [String] = []
    for candidate in candidates where abs(candidate.utf8.count - bytes.count) <= best {
        let other = lowercasedBytes(candidate)
        // Each edit adds or removes at most one kind of byte on each side, which rules out most candidates cheaply.
        let otherKinds = byteKinds(other)
        guard max((kinds & ~otherKinds).nonzeroBitCount, (otherKinds & ~kinds).nonzeroBitCount) <= best else {
            continue
        }
        let distance = editDistance(bytes, other)
        if distance < best { (best, nearest) = (distance, []) }
        if distance == best { nearest.append(candidate) }
    }
    return nearest
}

/// With a fast path for ASCII: `lowercased()` looks up each character in the Unicode tables.
private func lowercasedBytes(_ text: String) -> [UInt8] {
    var bytes = Array(text.utf8)
    for index in bytes.indices {
        guard bytes[index] < 0x80 else { return Array(text.lowercased().utf8) }
        if bytes[index] &- 0x41 < 26 { bytes[index] |= 0x20 }
    }
    return bytes
}

/// The set of the bytes' values, modulo 64.
private func byteKinds(_ bytes: [UInt8]) -> UInt64 { bytes.reduce(0) { $0 | 1 &<< UInt64($1) } }

private func withoutDigits(_ name: String) -> [UInt8] { name.lowercased().utf8.filter { !(0x30...0x39).contains($0) } }

/// Number of insertions, deletions, replacements and swaps of neighbours that turn one name into the other: optimal
/// string alignment (Boytsov, "Indexing methods for approximate dictionary searching", ACM JEA 16, 2011, section 2.1).
/// Time: O(a · b). Memory: O(b).
package func editDistance(_ a: [UInt8], _ b: [UInt8]) -> Int {
    var beforePrevious = [Int](repeating: 0, count: b.count + 1)
    var previous = Array(0...b.count)
    var current = beforePrevious
    for i in 0..<a.count {
        current[0] = i + 1
        for j in 0..<b.count {
            var distance = min(previous[j + 1] + 1, current[j] + 1, previous[j] + (a[i] == b[j] ? 0 : 1))
            if i > 0, j > 0, a[i] == b[j - 1], a[i - 1] == b[j] {
                distance = min(distance, beforePrevious[j - 1] + 1)
            }
            current[j + 1] = distance
        }
        swap(&beforePrevious, &previous)
        swap(&previous, &current)
    }
    return previous[b.count]
}
