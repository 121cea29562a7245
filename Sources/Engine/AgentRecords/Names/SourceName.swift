// Names of an agent's data sources.

package import SFlow

/// A numbered data source, or the text by which custom metrics name theirs. Numbered ones sort first.
package enum SourceName: Hashable, Comparable, Sendable, CustomStringConvertible {
    case numbered(DataSource)
    /// Indirect, because it is rare and would enlarge the name of every port.
    indirect case named(String)

    /// Data source `0`, which stands for the agent as a whole.
    package static let wholeAgent = SourceName.numbered(DataSource(classNumber: 0, index: 0))
    /// The machine that the agent runs on.
    package static let machine = SourceName.numbered(DataSource(classNumber: 2, index: 1))

    package var description: String {
        switch self {
        case .numbered(let source): source.description
        case .named(let name): name
        }
    }

    package static func < (a: SourceName, b: SourceName) -> Bool {
        switch (a, b) {
        case (.numbered(let a), .numbered(let b)): a < b
        case (.named(let a), .named(let b)): a.unicodeScalars.lexicographicallyPrecedes(b.unicodeScalars)
        case (.numbered, .named): true
        case (.named, .numbered): false
        }
    }
}
