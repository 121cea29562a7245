// The names and values that labels may have.

internal import Bytes

package typealias LabelSet = [String: String]

/// The labels that the network model supplies.
package enum ModelLabel: String, Sendable { case tier, pod, kind }

package enum LabelSyntax {
    package static let nameBytesMax = 63
    package static let valueBytesMax = 128
    /// Of one device, port or prefix, without inherited ones.
    package static let countMax = 32
    package static let expectedName = "a label name of up to \(nameBytesMax) letters, digits and _, such as site"

    /// Such names are also valid in Prometheus.
    package static func isName(_ text: String) -> Bool {
        func isInitial(_ scalar: Unicode.Scalar) -> Bool {
            scalar == "_" || ("a"..."z").contains(scalar) || ("A"..."Z").contains(scalar)
        }
        guard text.utf8.count <= nameBytesMax, let first = text.unicodeScalars.first else { return false }
        return isInitial(first) && text.unicodeScalars.allSatisfy { isInitial($0) || ("0"..."9").contains($0) }
    }

    /// Removes surrounding white space, which would divide one value into two that look the same.
    package static func trimmed(_ text: String) -> String {
        var scalars = text.unicodeScalars.drop(while: \.properties.isWhitespace)
        while scalars.last?.properties.isWhitespace == true { scalars.removeLast() }
        return String(scalars)
    }

    /// The value that a text assigns; nil if it is invalid.
    package static func value(_ text: String) -> String? {
        let value = trimmed(text)
        return isValue(value) ? value : nil
    }

    package static func isValue(_ text: String) -> Bool {
        (1...valueBytesMax).contains(text.utf8.count) && text.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F }
    }
}

extension LabelSet {
    /// Adds or replaces labels, except invalid ones and those beyond the limit.
    /// - Returns: whether all were accepted.
    @discardableResult package mutating func assign(_ labels: LabelSet) -> Bool {
        var hasAll = true
        for (name, value) in labels.ordered(by: { $0.key < $1.key }) {
            let hasRoom = count < LabelSyntax.countMax || self[name] != nil
            if hasRoom, LabelSyntax.isName(name), let value = LabelSyntax.value(value) {
                self[name] = value
            } else {
                hasAll = false
            }
        }
        return hasAll
    }

    package func inheriting(_ labels: LabelSet) -> LabelSet { merging(labels) { own, _ in own } }
}
