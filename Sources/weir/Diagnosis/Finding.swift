// The results of `weir doctor`: each has a sentence about the problem and one about its solution. The command collects the
// data; this module only judges it, so that every judgement is a function of values.

package struct Finding: Hashable, Sendable {
    package enum Weight: Hashable, Sendable {
        /// Something is wrong.
        case fault
        /// Worth knowing, but nothing needs to be done.
        case hint
    }

    package let weight: Weight
    package let what: String
    package let advice: String

    package static func fault(_ what: String, advice: String) -> Finding { Finding(weight: .fault, what: what, advice: advice) }
    package static func hint(_ what: String, advice: String) -> Finding { Finding(weight: .hint, what: what, advice: advice) }
}

/// Number and noun: "1 datagram", "2 datagrams".
func counted(_ number: Double, _ noun: String) -> String {
    let whole = Int(exactly: number.rounded()) ?? Int.max
    return "\(whole) \(noun)\(whole == 1 ? "" : "s")"
}

/// A duration in words: "12 s", "3 min", "5 h", "2 days".
package func spoken(seconds: Double) -> String {
    switch seconds {
    case ..<120: "\(Int(max(0, seconds))) s"
    case ..<7200: "\(Int(seconds / 60)) min"
    case ..<172_800: "\(Int(seconds / 3600)) h"
    case ..<1e12: "\(Int(seconds / 86_400)) days"
    default: "a very long time"
    }
}

/// The first names, and how many others there are.
func listed(_ names: [String], most: Int = 5, unnamed: Int = 0) -> String {
    let first = names.prefix(most).joined(separator: ", ")
    let more = max(0, names.count - most) + unnamed
    return more > 0 ? "\(first) and \(more) more" : first
}

/// Text from agents and other hosts, without control characters and shortened, for the terminal.
package func harmless(_ text: String) -> String { harmless(text, lengthMax: 64) }

func harmless(_ text: String, lengthMax: Int) -> String {
    if text.utf8.count <= lengthMax, text.utf8.allSatisfy({ $0 >= 0x20 && $0 < 0x7F }) { return text }
    let visible = text.unicodeScalars.prefix(lengthMax).map { scalar in
        scalar.properties.generalCategory == .control || scalar.properties.generalCategory == .format ? "?" : Character(scalar)
    }
    return String(visible)
}
