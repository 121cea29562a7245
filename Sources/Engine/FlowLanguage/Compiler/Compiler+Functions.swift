// Key functions: names, numbers of arguments, and what each argument may be.

internal import Bytes
internal import Labels
internal import Packets
internal import SFlow

/// The functions of the flow language.
package enum KeyFunction: String, Sendable, CaseIterable {
    case group, map, country, asn, oui, host, dns, prefix, suffix, first, mask, bits, null, or, eq, range
    case `if`, concat, uri, link, ifname, node, workload, usid, hostaddress, label, vlanhost

    /// The syntax of the function, for messages.
    package var usage: String {
        switch self {
        case .group: "group:key:name[:name…]"
        case .map: "map:key:name"
        case .country: "country:key[:code|name|both]"
        case .asn: "asn:key[:number|descr|both]"
        case .oui: "oui:key[:number|name]"
        case .host: "host:key:attribute"
        case .hostaddress: "hostaddress:key"
        case .label: "label:key:name"
        case .dns: "dns:key"
        case .vlanhost: "vlanhost:key"
        case .prefix: "prefix:key:delimiter:count"
        case .suffix: "suffix:key:delimiter:count"
        case .first: "first:key:delimiter:word[:word…]"
        case .mask: "mask:key:bits"
        case .usid: "usid:key[:blockbits[:16|32]]"
        case .bits: "bits:key:mask"
        case .null: "null:key[:text]"
        case .or: "or:key:key[:key…]"
        case .eq: "eq:key:key"
        case .range: "range:key:lowest[:highest]"
        case .if: "if:[key]:value:key:key"
        case .concat: "concat:delimiter:key:key[:key…]"
        case .uri: "uri:key:part"
        case .link: "link:key"
        case .ifname: "ifname:key"
        case .node: "node:key"
        case .workload: "workload:key[:label]"
        }
    }

    fileprivate var argumentCounts: ClosedRange<Int> {
        switch self {
        case .group, .or: 2...FlowLimits.arguments
        case .map, .host, .mask, .bits, .eq, .uri, .label: 2...2
        case .country, .asn, .oui, .null, .workload: 1...2
        case .dns, .link, .ifname, .node, .hostaddress: 1...1
        case .prefix, .suffix: 3...3
        case .vlanhost: 1...1
        case .range: 2...3
        case .usid: 1...3
        case .first, .concat: 3...FlowLimits.arguments
        case .if: 4...4
        }
    }
}

extension Compiler {
    /// Compiles a key or a function.
    mutating func compile(
        _ term: Term, _ reader: TermReader, role: KeyMention.Role = .subject
    ) throws(FlowSyntaxError) -> Compiled {
        guard let function = KeyFunction(rawValue: term.name) else {
            guard term.parts.count == 1 else {
                let hint = KnownWords.hint(function: term.name, in: reader.part)
                throw reader.error("a key function before ':', found \(shownWord(term.name))\(hint)", at: term.position)
            }
            return try compileKey(term.name, at: term.position, role: role, reader)
        }
        guard function.argumentCounts.contains(term.arguments.count) else {
            throw reader.error(function.usage, at: term.position)
        }
        let compiled = try compile(function, Array(term.arguments), reader)
        // The same text has another value if a name in it is a custom field.
        program.signatures[Int(compiled.place)] = term.signature + customFields.sorted().flatMap { Term.signature($0) }
        return compiled
    }

    /// A name that is in no table may be a field of named flows. The caller knows those, and decides whether it is a mistake.
    private mutating func compileKey(
        _ name: String, at position: Int, role: KeyMention.Role, _ reader: TermReader
    ) throws(FlowSyntaxError) -> Compiled {
        let isName = name.utf8.allSatisfy {
            $0.isLetterOrDigit || $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: "_") || $0 == UInt8(ascii: ".")
        }
        guard isName, name.utf8.count <= Limits.nameBytes else {
            throw reader.error("a key name of up to \(Limits.nameBytes) letters, digits, -, _ and .", at: position)
        }
        program.mentions.append(KeyMention(name: name, part: reader.part, position: position, role: role))
        if let (key, occurrence) = FlowKeys.find(name) { return append(key, occurrence: occurrence, named: name) }
        if let key = EndKey(name: name), !customFields.contains(name) { return compile(key, role: role) }
        warn(at: position, reader, unknownKey: name) { "a known flow key" }
        program.names.append(name)
        return Compiled(place: append(Op(code: .key, table: Int32(truncatingIfNeeded: program.names.count - 1))), form: nil)
    }

    mutating func append(_ key: FlowKey, occurrence: Int, named name: String) -> Compiled {
        let place = Int32(truncatingIfNeeded: program.names.count)
        program.names.append(name)
        var next: Int32 = -1
        for (rank, origin) in key.origins(occurrence: occurrence).enumerated().reversed() {
            note(origin)
            next = append(
                Op(
                    code: .key, occurrence: rank == 0 ? UInt8(truncatingIfNeeded: occurrence) : 0, origin: origin, table: place,
                    next: next))
        }
        return Compiled(place: next, form: key.form, readings: [key.reading])
    }

    private mutating func note(_ origin: KeyOrigin) {
        if origin.needsHeader { program.needsHeader = true }
        switch origin {
        case .record(let field): program.layouts.insert(field.layout)
        case .routing(let attribute): program.layouts.insert(attribute.layout.index)
        case .socket:
            let sockets: [FlowLayoutID] = [
                .extendedSocketIPv4, .extendedSocketIPv6, .extendedProxySocketIPv4, .extendedProxySocketIPv6,
            ]
            program.layouts.formUnion(sockets.map(\.index))
        default: break
        }
    }

    mutating func append(_ op: Op) -> Int32 {
        program.ops.append(op)
        program.signatures.append(op.code == .key ? Term.signature(program.names[Int(op.table)]) : [])
        return Int32(truncatingIfNeeded: program.ops.count - 1)
    }

    /// Adds a function and its operands to the program.
    mutating func append(
        _ op: Op, _ operands: [Int32], form: FlowKey.Form?, readings: Set<ValueReading> = [.text]
    ) -> Compiled {
        var op = op
        op.firstOperand = Int32(truncatingIfNeeded: program.operands.count)
        op.operandCount = Int32(truncatingIfNeeded: operands.count)
        program.operands += operands
        return Compiled(place: append(op), form: form, readings: readings)
    }

    mutating func literal(_ text: String) -> Int32 {
        program.literals.append(Array(text.utf8.prefix(FlowLimits.valueTextBytes)))
        return Int32(truncatingIfNeeded: program.literals.count - 1)
    }

    // MARK: Arguments

    private mutating func key(_ part: Term.Part, _ reader: TermReader) throws(FlowSyntaxError) -> Compiled {
        if let nested = part.nested { return try compile(nested, reader) }
        guard !part.text.isEmpty else { throw reader.error("a key", at: part.position) }
        guard KeyFunction(rawValue: part.text) == nil else {
            throw reader.error("a key; enclose a nested function in brackets", at: part.position)
        }
        return try compileKey(part.text, at: part.position, role: .argument, reader)
    }

    /// A key from which a function computes its result. Renaming a port must not change that.
    private mutating func input(_ part: Term.Part, _ reader: TermReader) throws(FlowSyntaxError) -> Compiled {
        let firstOp: Int = program.ops.count
        let compiled: Compiled = try key(part, reader)
        for index in firstOp..<program.ops.count where program.ops[index].code == .interfaceName {
            program.ops[index].mode = Op.ownNameMode
        }
        return compiled
    }

    private func text(_ part: Term.Part, _ what: String, _ reader: TermReader) throws(FlowSyntaxError) -> String {
        guard part.nested == nil else { throw reader.error("\(what), not a function", at: part.position) }
        return part.text
    }

    private func number(
        _ part: Term.Part, _ what: String, in range: ClosedRange<UInt64> = 0...UInt64.max, _ reader: TermReader
    ) throws(FlowSyntaxError) -> UInt64 {
        let text = try text(part, what, reader)
        let digits = text.utf8.filter { $0 != UInt8(ascii: " ") }
        guard !digits.isEmpty, digits.count <= 20, digits.allSatisfy(\.isDigit),
            let number = UInt64(String(decoding: digits, as: UTF8.self)), range.contains(number)
        else { throw reader.error(what, at: part.position) }
        return number
    }

    private func choice(
        _ part: Term.Part?, _ words: [String], _ reader: TermReader
    ) throws(FlowSyntaxError) -> UInt8? {
        guard let part else { return nil }
        guard let place = words.firstIndex(of: part.text), part.nested == nil else {
            throw reader.error(words.joined(separator: " or "), at: part.position)
        }
        return UInt8(place)
    }

    func union(_ compiled: [Compiled]) -> Set<ValueReading> { compiled.reduce(into: []) { $0.formUnion($1.readings) } }

    private mutating func hostAttribute(_ part: Term.Part, _ reader: TermReader) throws(FlowSyntaxError) -> String {
        let name = try text(part, "an attribute such as host_name", reader)
        if !KnownWords.hostAttributes.contains(name) {
            warn(at: part.position, reader) { "\(enumeration(of: KnownWords.hostAttributes)), found \(shownWord(name))" }
        }
        return name
    }

    /// The possible values that the user may mean by a text. If there are none, the comparison can never be true.
    mutating func spellings(of text: String, at position: Int, comparedWith subject: Compiled, _ reader: TermReader) -> [String] {
        // `null` matches absent values.
        if text == "null" { return [text] }
        let spellings = Set(subject.readings.flatMap { $0.spellings(of: text) })
        if subject.readings.areOfAddresses, let network = AddressPrefix.network(ofMistyped: text) {
            warn(at: position, reader) { "a prefix without host bits, such as \(network), found \(shownWord(text))" }
        }
        guard spellings.isEmpty else { return spellings.ordered() }
        warn(at: position, reader) {
            "\(Set(subject.readings.map(\.expected)).ordered().joined(separator: ", or ")), found \(shownWord(text))"
        }
        return [text]
    }

    /// - Parameter expected: evaluated only below the limit, since searching for the intended name takes time.
    private mutating func warn(at position: Int, _ reader: TermReader, unknownKey: String? = nil, _ expected: () -> String) {
        guard program.warnings.count < FlowLimits.warnings else { return }
        var error = reader.error(expected(), at: position)
        if let unknownKey { error.problem = "unknown flow key '\(unknownKey)'\(KnownWords.hint(key: unknownKey, in: reader.part))" }
        if let unknownKey, customFields.contains(unknownKey) {
            error.problem = "'\(unknownKey)' means a field of custom flows here; to read it from packets, set customFields to []"
        }
        program.warnings.append(FlowWarning(error: error, unknownKey: unknownKey))
    }

    private func keys(
        _ parts: some Sequence<Term.Part>, _ compiler: inout Compiler, _ reader: TermReader
    ) throws(FlowSyntaxError) -> [Compiled] {
        var compiled: [Compiled] = []
        for part in parts { compiled.append(try compiler.key(part, reader)) }
        return compiled
    }

    // MARK: Functions

    private mutating func compile(
        _ function: KeyFunction, _ arguments: [Term.Part], _ reader: TermReader
    ) throws(FlowSyntaxError) -> Compiled {
        switch function {
        case .or, .eq, .concat, .if, .null: return try compileCombination(function, arguments, reader)
        case .prefix, .suffix, .first, .uri: return try compileTextFunction(function, arguments, reader)
        case .mask, .bits, .range, .usid: return try compileNumberFunction(function, arguments, reader)
        case .vlanhost:
            let address = try key(arguments[0], reader)
            let mac = try key(Term.Part(position: arguments[0].position, text: "macsource", nested: nil), reader)
            let readings = address.readings.union([.text])
            return append(Op(code: .vlanHost), [address.place, mac.place], form: nil, readings: readings)
        case .label: return try compileLabel(arguments, reader)
        case .hostaddress:
            let address = try key(arguments[0], reader)
            return append(Op(code: .hostAddress), [address.place], form: address.form, readings: address.readings)
        default: break
        }
        let operand = [try input(arguments[0], reader).place]
        let option = arguments.dropFirst().first
        switch function {
        case .group:
            let table = Int32(truncatingIfNeeded: program.groupNames.count)
            for part in arguments.dropFirst() { program.groupNames.append(try text(part, "a group name", reader)) }
            let op = Op(code: .group, table: table, tableCount: Int32(truncatingIfNeeded: arguments.count - 1))
            return append(op, operand, form: .text)
        case .map:
            program.mapNames.append(try text(arguments[1], "a map name", reader))
            return append(
                Op(code: .map, table: Int32(truncatingIfNeeded: program.mapNames.count - 1)), operand, form: .text)
        case .country:
            let mode = try choice(option, ["code", "name", "both"], reader) ?? 0
            return append(Op(code: .country, mode: mode), operand, form: .text, readings: [mode == 0 ? .countryCode : .text])
        case .asn:
            let mode = try choice(option, ["number", "descr", "both"], reader) ?? 0
            return append(
                Op(code: .autonomousSystem, mode: mode), operand, form: mode == 0 ? .number : .text,
                readings: [mode == 0 ? .number(.none) : .text])
        case .oui:
            let mode = try choice(option, ["number", "name"], reader) ?? 0
            return append(Op(code: .oui, mode: mode), operand, form: .text, readings: [mode == 0 ? .vendor : .text])
        case .host:
            program.names.append(try hostAttribute(arguments[1], reader))
            return append(
                Op(code: .host, table: Int32(truncatingIfNeeded: program.names.count - 1)), operand, form: .text)
        case .workload:
            let op = Op(code: .workload, table: Int32(truncatingIfNeeded: program.names.count), tableCount: option == nil ? 0 : 1)
            if let option { program.names.append(try text(option, "a label name", reader)) }
            return append(op, operand, form: .text)
        case .dns: return append(Op(code: .dns), operand, form: .text, readings: [.hostName])
        case .link: return append(Op(code: .link), operand, form: .text)
        case .ifname: return append(Op(code: .interfaceName), operand, form: .text)
        default: return append(Op(code: .node), operand, form: .text)
        }
    }

    private mutating func compileLabel(_ arguments: [Term.Part], _ reader: TermReader) throws(FlowSyntaxError) -> Compiled {
        let firstOp = program.ops.count
        let operand = try key(arguments[0], reader)
        let name = try text(arguments[1], "a label name", reader)
        guard LabelSyntax.isName(name) else { throw reader.error(LabelSyntax.expectedName, at: arguments[1].position) }
        let subject = LabelSubject(operand: program.ops[firstOp...])
        let op = Op(code: .label, mode: subject.rawValue, table: Int32(truncatingIfNeeded: program.names.count))
        program.names.append(name)
        return append(op, [operand.place], form: .text)
    }

    private mutating func compileCombination(
        _ function: KeyFunction, _ arguments: [Term.Part], _ reader: TermReader
    ) throws(FlowSyntaxError) -> Compiled {
        switch function {
        case .or:
            let compiled = try keys(arguments, &self, reader)
            let forms = Set(compiled.map(\.form))
            return append(
                Op(code: .or), compiled.map(\.place), form: forms.count == 1 ? compiled[0].form : nil, readings: union(compiled))
        case .eq:
            let compared: [Compiled] = [try input(arguments[0], reader), try input(arguments[1], reader)]
            return append(Op(code: .equal), compared.map(\.place), form: .boolean, readings: [.boolean])
        case .concat:
            let delimiter = literal(try text(arguments[0], "a delimiter", reader))
            let compiled = try keys(arguments.dropFirst(), &self, reader)
            return append(Op(code: .concatenation, table: delimiter), compiled.map(\.place), form: .text)
        case .null:
            let compiled = try key(arguments[0], reader)
            let replacement = arguments.count > 1 ? try text(arguments[1], "a string", reader) : "null"
            let isNumber = compiled.form == .number && UInt64(replacement) != nil
            return append(
                Op(code: .null, table: literal(replacement)), [compiled.place], form: isNumber ? .number : nil,
                readings: compiled.readings.union([.word(replacement)]))
        default:
            let condition = try input(arguments[0], reader)
            let value = try text(arguments[1], "a value to compare with", reader)
            let branches = try keys(arguments[2...3], &self, reader)
            let meant = spellings(of: value, at: arguments[1].position, comparedWith: condition, reader)
            program.indexes.append(ValueIndex(meant.map { ($0, 0) }, seed: seed))
            let table = Int32(truncatingIfNeeded: program.indexes.count - 1)
            let form = branches[0].form == branches[1].form ? branches[0].form : nil
            return append(
                Op(code: .conditional, table: table), [condition.place] + branches.map(\.place), form: form,
                readings: union(branches))
        }
    }

    private mutating func compileTextFunction(
        _ function: KeyFunction, _ arguments: [Term.Part], _ reader: TermReader
    ) throws(FlowSyntaxError) -> Compiled {
        let operand = [try input(arguments[0], reader).place]
        if function == .uri {
            let words = URLPart.allCases.map(\.rawValue)
            let mode = try choice(arguments[1], words, reader) ?? 0
            return append(Op(code: .uri, mode: mode), operand, form: nil)
        }
        let delimiter = try text(arguments[1], "a delimiter", reader)
        guard !delimiter.isEmpty else { throw reader.error("a delimiter", at: arguments[1].position) }
        let table = literal(delimiter)
        guard function == .first else {
            let count = try number(arguments[2], "a token count of at least 1", in: 1...UInt64(Int32.max), reader)
            let code = function == .prefix ? Op.Code.prefix : .suffix
            return append(Op(code: code, table: table, number: count), operand, form: nil)
        }
        var layers = LayerKindSet()
        for part in arguments.dropFirst(2) {
            let word = try text(part, "a word", reader)
            _ = literal(word)
            if let kind = LayerKind.allCases.first(where: { $0.stackToken == word }) { layers.insert(LayerKindSet(kind)) }
        }
        let subject = program.ops[Int(operand[0])]
        let isOfStack = if case .link(.stack) = subject.origin { delimiter == "." } else { false }
        return append(
            Op(
                code: .first, table: table, tableCount: Int32(truncatingIfNeeded: arguments.count - 2),
                number: isOfStack ? layers.rawValue : 0), operand, form: nil)
    }

    private mutating func compileNumberFunction(
        _ function: KeyFunction, _ arguments: [Term.Part], _ reader: TermReader
    ) throws(FlowSyntaxError) -> Compiled {
        let operand = [try key(arguments[0], reader).place]
        switch function {
        case .mask:
            let bits = try number(arguments[1], "a prefix length from 0 to 128", in: 0...128, reader)
            return append(Op(code: .mask, number: bits), operand, form: .text, readings: [.network(bits: bits)])
        case .usid:
            let block = arguments.count > 1 ? try number(arguments[1], "a block length from 0 to 112", in: 0...112, reader) : 32
            let length: UInt64 = try choice(arguments.dropFirst(2).first, ["16", "32"], reader) == 1 ? 32 : 16
            return append(Op(code: .microSIDs, number: block, secondNumber: length), operand, form: .text, readings: [.upperCase])
        case .bits:
            let mask = try number(arguments[1], "a decimal mask", reader)
            return append(Op(code: .bits, number: mask), operand, form: .number, readings: [.number(.none)])
        default:
            let lowest = try number(arguments[1], "an integer", reader)
            let highest = arguments.count > 2 ? try number(arguments[2], "an integer", reader) : UInt64.max
            return append(Op(code: .range, number: lowest, secondNumber: highest), operand, form: .boolean, readings: [.boolean])
        }
    }
}
