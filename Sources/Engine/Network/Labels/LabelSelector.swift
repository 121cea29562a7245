// Conditions such as `label.site=ams1`, and the devices and ports that meet them.

package import Bytes

package struct LabelSelector: Hashable, Sendable {
    package struct Condition: Hashable, Sendable {
        package let name: String
        package let values: Wildcards
    }

    package struct SyntaxError: Error {
        package let message: String
    }

    /// All must hold. Ordered by name.
    package private(set) var conditions: [Condition] = []

    package static let prefix = "label."
    private static let valuesMax = 1_000
    private static let wildcardsMax = 32

    package init() {}

    /// - Parameter parameters: those with the same name are alternatives.
    package init(_ parameters: [(name: String, value: String)]) throws(SyntaxError) {
        var values: [String: [String]] = [:]
        for (parameter, value) in parameters {
            guard let name = Self.labelName(in: parameter), LabelSyntax.isName(name) else {
                throw SyntaxError(message: "expected '\(Self.prefix)' and \(LabelSyntax.expectedName)")
            }
            guard value.utf8.count <= LabelSyntax.valueBytesMax else {
                throw SyntaxError(message: "\(parameter) is longer than \(LabelSyntax.valueBytesMax) bytes")
            }
            values[name, default: []].append(LabelSyntax.trimmed(value))
        }
        conditions = values.ordered { $0.key < $1.key }.map { Condition(name: $0.key, values: Wildcards($0.value)) }
        let wildcardCount = conditions.reduce(0) { $0 + $1.values.patternCount }
        guard values.count <= LabelSyntax.countMax, parameters.count <= Self.valuesMax,
            wildcardCount <= Self.wildcardsMax
        else {
            throw SyntaxError(
                message: "a selector has at most \(LabelSyntax.countMax) labels and \(Self.valuesMax) values, "
                    + "\(Self.wildcardsMax) of them with *")
        }
    }

    /// `site` for `label.site`; nil without that prefix.
    package static func labelName(in parameter: String) -> String? {
        guard parameter.utf8.starts(with: prefix.utf8) else { return nil }
        return String(decoding: parameter.utf8.dropFirst(prefix.utf8.count), as: UTF8.self)
    }

    package var isEmpty: Bool { conditions.isEmpty }

    package func matches(_ labels: LabelSet, inheriting inherited: LabelSet = [:]) -> Bool {
        conditions.allSatisfy { $0.values.matches(labels[$0.name] ?? inherited[$0.name]) }
    }
}

/// A selector, applied to one version of the table.
package struct LabelScope: Sendable {
    package let table: LabelTable
    package let selector: LabelSelector
    /// No set is empty. nil without a selector.
    package let ports: [IPAddress: PortSet]?

    package init(_ selector: LabelSelector = LabelSelector(), in table: LabelTable = LabelTable()) {
        self.table = table
        self.selector = selector
        guard !selector.isEmpty else {
            ports = nil
            return
        }
        ports = table.devices.reduce(into: [:]) { selected, device in
            let matching = device.value.ports(matching: selector)
            if !matching.isEmpty { selected[device.key] = matching }
        }
    }

    /// - Parameter ports: those that the selector has matched at another time.
    init(_ selector: LabelSelector, ports: [IPAddress: PortSet], in table: LabelTable) {
        self.table = table
        self.selector = selector
        self.ports = ports
    }

    package var isEverything: Bool { ports == nil }

    /// - Parameter ifIndex: nil for the device or any of its ports.
    package func contains(_ agent: IPAddress, port ifIndex: UInt32? = nil) -> Bool {
        guard let ports else { return true }
        guard let selected = ports[agent] else { return false }
        return ifIndex.map(selected.contains) ?? true
    }
}
