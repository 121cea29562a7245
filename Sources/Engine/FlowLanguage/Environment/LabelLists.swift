// A prefix or a value may have several labels in a group or a map: keys show the first, and filters match any of them.

/// Lists of labels. Nearly all have a single label, which needs no memory here.
struct LabelLists: Sendable {
    /// -1 for no label, the label itself if there is only one, or -2 and below for the index of the first of several.
    struct List: Hashable, BitwiseCopyable {
        fileprivate var number: Int32

        static let none = List(number: -1)
        static func one(_ label: Int32) -> List { List(number: label) }

        /// Equal only for equal lists.
        var identity: Int { Int(number) }
    }

    private struct Cell: BitwiseCopyable {
        let label: Int32
        /// Index of the next cell; -1 after the last.
        var next: Int32
    }

    private var cells: [Cell] = []

    /// Adds a label. Only the first label has a fixed place; later ones are inserted right after it.
    mutating func add(_ label: Int32, to list: inout List) {
        if list == .none {
            list = .one(label)
        } else if list.number >= 0 {
            guard list.number != label else { return }
            cells += [Cell(label: list.number, next: Int32(cells.count) + 1), Cell(label: label, next: -1)]
            list = List(number: -Int32(cells.count))
        } else {
            let first = Int(-2 - list.number)
            let second = Int(cells[first].next)
            guard cells[first].label != label, cells[second].label != label else { return }
            cells.append(Cell(label: label, next: Int32(second)))
            cells[first].next = Int32(cells.count - 1)
        }
    }

    /// The label selected by `choice`, or the first one if the list is shorter; nil without labels.
    func label(of list: List, _ choice: inout LabelChoice) -> Int32? {
        guard list.number < -1 else { return list == .none ? nil : list.number }
        let first = cells[Int(-2 - list.number)]
        var cell = first
        var left = choice.number
        while left > 0, cell.next >= 0 { (cell, left) = (cells[Int(cell.next)], left - 1) }
        if cell.next >= 0 { choice.hasMore = true }
        return left > 0 ? first.label : cell.label
    }
}

/// Selects which of several labels to use for testing a condition.
struct LabelChoice: BitwiseCopyable {
    /// Limit for the cost of a sample: further labels are not compared.
    private static let numberMax = 63

    private(set) var number = 0
    /// Whether some address or value has a label after the selected one.
    var hasMore = false

    /// Selects the next labels; false when there are none.
    mutating func advance() -> Bool {
        guard hasMore, number < LabelChoice.numberMax else { return false }
        self = LabelChoice(number: number + 1)
        return true
    }
}
