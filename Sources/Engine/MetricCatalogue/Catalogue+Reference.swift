// Describes the metrics of the catalogue for the reference manual, from the same tables that compute them.

internal import SFlow

extension Catalogue {
    /// The metrics of one sFlow counter structure.
    package struct StructureReference: Sendable {
        /// The name and the `enterprise:format` of the structure, as in the sFlow specifications.
        package let title: String
        package let metrics: [MetricReference]
    }

    package struct MetricReference: Sendable {
        /// `<N>` stands for an instance number.
        package let name: String
        /// `gauge`, `rate`, `string` or `derived`.
        package let type: String
        /// The field that the value comes from, or the formula.
        package let source: String
    }

    /// All metrics, under the headings of the reference manual.
    package static var reference: [(title: String, structures: [StructureReference])] {
        [
            ("Interface metrics", InterfaceStructures.all.map(\.reference)),
            ("Host and switch metrics", HostStructures.all.map(\.reference)),
            ("Virtual machine, container and application metrics", GuestStructures.all.map(\.reference)),
        ]
    }
}

extension CounterStructure {
    fileprivate var reference: Catalogue.StructureReference {
        let metrics = columns.filter { !$0.name.hasPrefix("-") }.map { column in
            let (type, source) = describe(column.origin)
            return Catalogue.MetricReference(name: withInstance(column.name), type: type, source: source)
        }
        let scope = classNumber.map { ", data source class \($0)" } ?? ""
        return Catalogue.StructureReference(title: "\(record) (\(layout.tag)\(scope))", metrics: metrics)
    }

    private func withInstance(_ name: String) -> String { name.map { $0 == "#" ? "<N>" : String($0) }.joined() }

    private func describe(_ origin: ColumnRule.Origin) -> (type: String, source: String) {
        switch origin {
        case .gauge(let field, let scale): ("gauge", scaled(field.isEmpty ? "list element" : field, by: scale))
        case .rate(let field, let scale, _): ("rate", scaled(field, by: scale))
        case .text(let field), .mac(let field), .code(let field, _): ("string", field)
        case .bit(let field, let bit, let names): ("string", "\(field), bit \(bit): \(names.set) or \(names.clear)")
        case .byte(let field, let index): ("gauge", "\(field), byte \(index)")
        case .part(let name, _): ("string", "parsed from \(name)")
        case .formula(let formula): ("derived", describe(formula))
        }
    }

    private func describe(_ formula: Formula) -> String {
        func grouped(_ text: String, terms: Int) -> String { terms > 1 ? "(\(text))" : text }
        var text =
            formula.plus.map(operand).joined(separator: " + ") + formula.minus.map { " − " + operand($0) }.joined()
        if formula.constant != 0 { text = number(formula.constant) + (formula.plus.isEmpty ? "" : " + ") + text }
        guard !formula.over.isEmpty || formula.scale != 1 else { return text }
        text = grouped(text, terms: formula.plus.count + formula.minus.count)
        if !formula.over.isEmpty {
            text += " / " + grouped(formula.over.map(operand).joined(separator: " + "), terms: formula.over.count)
        }
        return scaled(text, by: formula.scale)
    }

    /// Internal columns cannot be queried, so a formula shows their source instead.
    private func operand(_ name: String) -> String {
        guard name.hasPrefix("-"), let column = columns.first(where: { $0.name == name }) else {
            return withInstance(name)
        }
        let (type, source) = describe(column.origin)
        return type == "rate" ? "rate(\(source))" : source.utf8.contains(0x20) ? "(\(source))" : source
    }

    private func scaled(_ text: String, by scale: Double) -> String { scale == 1 ? text : "\(text) × \(number(scale))" }

    private func number(_ value: Double) -> String { Int(exactly: value).map(String.init) ?? value.description }
}
