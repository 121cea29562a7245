// Limits for one definition. Users of the REST API write definitions: each limit bounds the work or memory that a malicious one
// could cause, and exceeding it is an error that names the limit.

package enum FlowLimits {
    /// Number of keys.
    package static let keys = 32
    /// Number of values in the attribute `values`.
    package static let values = 16
    /// Nesting depth of functions.
    package static let functionNesting = 16
    /// Number of arguments of one function.
    package static let arguments = 64
    /// Nesting depth of parentheses in a filter.
    package static let filterNesting = 64
    /// Number of values in one comparison of a filter.
    package static let listItems = 10_000
    /// Length of each of the attributes `keys`, `value`, `values` and `filter`. Unit: bytes.
    package static let textBytes = 65_536
    /// Number of probable mistakes that are reported.
    package static let warnings = 32
    /// Length of a regular expression. Unit: bytes.
    package static let patternBytes = 1024
    /// Number of states of a regular expression's automaton.
    package static let patternStates = 4096
    /// Number of states of all regular expressions together, which limits the cost of a sample.
    package static let patternStatesPerDefinition = 4096
    /// Size of a packed key; texts are truncated accordingly. Unit: bytes.
    package static let packedKeyBytes = 1024
    /// Size of one text value; longer ones are truncated after a whole character. Unit: bytes.
    package static let valueTextBytes = 1024
    /// Size of all texts that evaluating one expression may create; what exceeds it is truncated. Unit: bytes.
    static let scratchBytes = 16_384
    /// Number of records per sample that keys can see.
    package static let recordsPerSample = 64
    /// Range of `n`, the number of flows per data source; other values are clamped.
    package static let flowCount = 5...1000
    /// Range of the time constant `t` in seconds; other values are clamped.
    package static let smoothingSeconds = 0.1...600
    /// Range of the active timeout in seconds.
    package static let activeTimeoutSeconds = 1...86_400
    /// Length of the separator `fs`. Unit: bytes.
    package static let separatorBytes = 64
}
