// Reads members of a definition as leniently as published clients require: numbers and booleans may be texts, a list may be one
// text with commas, and `null` means "not given", except in a selector.

internal import Bytes
internal import JSON

struct MemberReader {
    private let object: JSONObject
    /// The path of the object for messages; empty at the top level.
    let place: String

    init(_ value: JSONValue, at place: String, what: String) throws(DefinitionError) {
        guard case .object(let object) = value else {
            throw .wrongType(at: place, expected: what, found: value)
        }
        self.object = object
        self.place = place
    }

    var names: [String] { object.members.map(\.name) }

    func place(of name: String) -> String { memberPlace(place, name) }

    /// Reports unknown members. Published scripts send some, including those of other kinds of definitions; one that almost
    /// equals a known member is a probable mistake.
    func warnAboutOthers(than known: [String], knownElsewhere: [String] = [], _ warnings: inout [DefinitionWarning]) {
        for member in object.members where !known.contains(member.name) && warnings.count < DefinitionWarning.countMax {
            let meant = knownElsewhere.contains(member.name) ? nil : slip(of: member.name, among: known)
            let hint = didYouMean(meant.map { [$0] } ?? [])
            warnings.append(
                DefinitionWarning(
                    DefinitionError(.unknownMember, at: place(of: member.name), "unknown member\(hint)"), isRefusal: meant != nil))
        }
    }

    func writtenValue(_ name: String) -> JSONValue? { object[name] }

    /// nil when absent or `null`.
    func value(_ name: String) -> JSONValue? {
        guard let value = object[name], value != .null else { return nil }
        return value
    }

    /// The member as text; numbers and booleans are converted.
    func text(_ name: String) throws(DefinitionError) -> String? {
        guard let value = value(name) else { return nil }
        return try readText(value, at: place(of: name))
    }

    func requiredText(_ name: String, meaning: String) throws(DefinitionError) -> String {
        guard let text = try text(name)?.trimmed, !text.isEmpty else {
            throw DefinitionError(.missing, at: place(of: name), "missing; expected \(meaning)")
        }
        return text
    }

    func number(_ name: String) throws(DefinitionError) -> Double? {
        guard let value = value(name) else { return nil }
        switch value {
        case .number(let number): return number
        case .string(let text):
            guard let number = RelaxedJSON.number(in: text.trimmed) else {
                throw DefinitionError(.badValue, at: place(of: name), "expected a number, found \(shown(text))")
            }
            // Stored protection settings may have fractions of any length as texts.
            if number.magnitude >= StrictJSON.exactIntegerLimit, !StrictJSON.isExact(number, for: ArraySlice(text.trimmed.utf8)) {
                throw DefinitionError(.badValue, at: place(of: name), "\(shown(text)) cannot be stored exactly; round it")
            }
            return number
        default: throw .wrongType(at: place(of: name), expected: "a number", found: value)
        }
    }

    func integer(_ name: String, in range: ClosedRange<Int>) throws(DefinitionError) -> Int? {
        guard let number = try number(name) else { return nil }
        guard let integer = Int(exactly: number), range.contains(integer) else {
            throw DefinitionError(.badValue, at: place(of: name), "expected an integer from \(range.lowerBound) to \(range.upperBound)")
        }
        return integer
    }

    func flag(_ name: String) throws(DefinitionError) -> Bool? {
        guard let value = value(name) else { return nil }
        switch value {
        case .bool(let flag): return flag
        case .string("true"): return true
        case .string("false"): return false
        case .string(let text):
            throw DefinitionError(.badValue, at: place(of: name), "expected true or false, found \(shown(text))")
        default: throw .wrongType(at: place(of: name), expected: "true or false", found: value)
        }
    }

    /// A list of texts, or one text. Each text is split at commas: see `splitList`.
    /// - Parameter allowsNumbers: for lists whose items may be written as numbers, such as AS numbers and ifIndexes.
    func list(_ name: String, countMax: Int, allowsNumbers: Bool = false) throws(DefinitionError) -> [String] {
        let place = place(of: name)
        var items: [String] = []
        switch value(name) {
        case nil: return []
        case .string(let text)?: items = splitList(text)
        case .number(let number)? where allowsNumbers: items = [try readText(.number(number), at: place)]
        case .array(let elements)?:
            for (index, element) in elements.prefix(countMax + 1).enumerated() {
                if allowsNumbers, case .number = element {
                    items.append(try readText(element, at: place))
                    continue
                }
                guard case .string(let text) = element else {
                    throw .wrongType(at: "\(place)[\(index)]", expected: "a string", found: element)
                }
                guard !text.trimmed.isEmpty else {
                    throw DefinitionError(.badValue, at: "\(place)[\(index)]", "must not be empty; omit it instead")
                }
                items += splitList(text)
            }
        case let other?: throw .wrongType(at: place, expected: "a comma-separated string or an array of strings", found: other)
        }
        guard items.count <= countMax else {
            throw DefinitionError(.limitExceeded, at: place, "at most \(countMax) items are allowed")
        }
        for (index, item) in items.enumerated() {
            guard !item.isEmpty else {
                throw DefinitionError(.badValue, at: "\(place)[\(index)]", "is empty; remove the extra comma")
            }
            try checkLength(item, at: "\(place)[\(index)]")
        }
        return items
    }
}

/// Converts a number, a boolean or a text to text.
func readText(
    _ value: JSONValue, at place: @autoclosure () -> String, bytesMax: Int = DefinitionLimits.textBytes
) throws(DefinitionError) -> String {
    switch value {
    case .string(let text):
        try checkLength(text, at: place(), bytesMax: bytesMax)
        return text
    case .number(let number): return Int128(exactly: number).map { String($0) } ?? value.text(indent: 0)
    case .bool: return value.text(indent: 0)
    default: throw .wrongType(at: place(), expected: "a string", found: value)
    }
}

func checkLength(
    _ text: String, at place: @autoclosure () -> String, bytesMax: Int = DefinitionLimits.textBytes
) throws(DefinitionError) {
    guard text.utf8.count <= bytesMax else {
        throw DefinitionError(.limitExceeded, at: place(), "is longer than \(bytesMax) bytes")
    }
}

/// Splits at commas and trims the items. A comma after a backslash is part of an item, an argument of a key function, and stays
/// escaped. A trailing comma is ignored.
func splitList(_ text: String) -> [String] {
    var items: [String] = []
    var item = String.UnicodeScalarView()
    var isEscaped = false
    for scalar in text.unicodeScalars {
        if scalar == ",", !isEscaped {
            items.append(String(item).trimmed)
            item = String.UnicodeScalarView()
            continue
        }
        isEscaped = scalar == "\\" && !isEscaped
        item.append(scalar)
    }
    let last = String(item).trimmed
    return last.isEmpty ? items : items + [last]
}
