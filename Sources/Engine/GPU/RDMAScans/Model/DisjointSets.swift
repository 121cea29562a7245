// Union-find. The root of a set is its lowest element, whatever the order of the joins.

internal import History
package import Wire

package struct DisjointSets: PassResult {
    private var parents: [Int] = []

    package init() {}

    package mutating func root(of element: Int) -> Int {
        guard element < parents.count else { return element }
        var element = element
        while parents[element] != element {
            parents[element] = parents[parents[element]]
            element = parents[element]
        }
        return element
    }

    mutating func join(_ a: Int, _ b: Int) {
        while parents.count <= max(a, b) { parents.append(parents.count) }
        let (first, second) = (root(of: a), root(of: b))
        parents[max(first, second)] = min(first, second)
    }

    package mutating func merge(_ other: DisjointSets) {
        for (element, parent) in other.parents.enumerated() { join(element, parent) }
    }

    package func encode(into writer: inout WireWriter) { writer.write(parents) }

    package init(from reader: inout WireReader) throws(WireError) {
        for element in 0..<(try reader.count()) { parents.append(try reader.integer(in: 0...element)) }
    }
}
