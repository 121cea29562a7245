// The credentials file of the AWS tools, or the same variables in a shell script.

internal import Bytes

extension S3Credentials {
    private static let quotes = "\"'"
    private static let typographicQuotes = "“”‘’"
    private static let commentMarks = "#;"

    /// Reads the lines `[export] NAME = VALUE` of the profile `default`, or outside any profile.
    package init(file: [UInt8]) throws {
        let text = String(decoding: try utf8Text(file), as: UTF8.self)
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        var variables: [String: String] = [:]
        var isDefaultProfile = true
        for (index, line) in lines.enumerated() {
            let compact = line.filter { !$0.isWhitespace }
            if compact.hasPrefix("[") { isDefaultProfile = compact.hasPrefix("[default]") }
            guard isDefaultProfile, let equals = line.firstIndex(of: "=") else { continue }
            let words = line[..<equals].split(whereSeparator: \.isWhitespace)
            let name = words.drop { $0 == "export" }.joined().uppercased()
            guard Self.variableNames.contains(name) else { continue }
            guard let value = Self.value(in: line[equals...].dropFirst()) else {
                throw ObjectStoreError("line \(index + 1): \(name) must be one word, or enclosed in matching quotes")
            }
            variables[name] = String(value)
        }
        try self.init(variables: variables)
    }

    /// Returns the value without its quotes and comment, or nil if it is malformed. A comment mark within a word is
    /// part of the value, because some servers allow any password as a secret key.
    private static func value(in text: Substring) -> Substring? {
        let text = text.drop(while: \.isWhitespace)
        let word = text.prefix { !$0.isWhitespace }
        guard let first = word.first, let last = word.last else { return "" }
        if word.allSatisfy(commentMarks.contains) { return "" }
        if quotes.contains(first) {
            let quoted = text.dropFirst()
            guard let end = quoted.firstIndex(of: first) else { return nil }
            return isBlankOrComment(quoted[end...].dropFirst()) ? quoted[..<end] : nil
        }
        if quotes.contains(last) || typographicQuotes.contains(first) { return nil }
        return isBlankOrComment(text[word.endIndex...]) ? word : nil
    }

    private static func isBlankOrComment(_ text: Substring) -> Bool {
        guard let first = text.first(where: { !$0.isWhitespace }) else { return true }
        return commentMarks.contains(first)
    }
}
