/// A fixed number of lists, most of which may be empty. They are allocated in pages on first use, so that creating,
/// copying and traversing a small routing table does not cost as much as for a full one.
struct PagedLists<Element> {
    private var pages: [[[Element]]]

    private static var pageSize: Int { 256 }

    init(count: Int) {
        pages = Array(repeating: [], count: (count + Self.pageSize - 1) / Self.pageSize)
    }

    subscript(index: Int) -> [Element] {
        get { pages[index / Self.pageSize].isEmpty ? [] : pages[index / Self.pageSize][index % Self.pageSize] }
        _modify {
            let page = index / Self.pageSize
            if pages[page].isEmpty { pages[page] = Array(repeating: [], count: Self.pageSize) }
            yield &pages[page][index % Self.pageSize]
        }
    }

    /// The indices of the lists that are not empty, in ascending order.
    var usedIndices: [Int] {
        var indices: [Int] = []
        for (number, page) in pages.enumerated() {
            for (offset, list) in page.enumerated() where !list.isEmpty {
                indices.append(number * Self.pageSize + offset)
            }
        }
        return indices
    }
}

extension PagedLists: Sendable where Element: Sendable {}
