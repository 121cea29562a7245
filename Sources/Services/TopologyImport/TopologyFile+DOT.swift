// Graphviz DOT as Cumulus PTM uses it: `"leaf1":"swp49" -- "spine1":"swp1"`. Only edges count; nodes, subgraphs and
// attributes are skipped. Source: graphviz.org, "DOT Language".

internal import JSON

extension TopologyFile {
    mutating func readDOT(_ text: [UInt8]) throws {
        var lexer = DOTLexer(text)
        var depth = 0
        var hasGraph = false
        try lexer.advance()
        while let token = lexer.token {
            let line = lexer.line
            if case .name = token {
                try readStatement(&lexer)
                continue
            }
            guard token != .edge else {
                throw ImportError(line: line, "expected DEVICE:PORT before the edge; subgraphs cannot be its ends")
            }
            depth += token == .mark("{") ? 1 : token == .mark("}") ? -1 : 0
            hasGraph = hasGraph || depth > 0
            guard depth >= 0, "{};,=".unicodeScalars.contains(where: { token == .mark($0) }) else {
                throw ImportError(line: line, "unexpected \(token.text)")
            }
            try lexer.advance()
        }
        guard hasGraph, depth == 0 else {
            throw ImportError(line: lexer.line, "the file ends before the graph's closing }")
        }
    }

    private mutating func readStatement(_ lexer: inout DOTLexer) throws {
        let line = lexer.line
        var ends = [try lexer.end()]
        while try lexer.take(.edge) { ends.append(try lexer.end()) }
        let attributes = try lexer.attributes()
        for (tail, head) in zip(ends, ends.dropFirst()) {
            guard let tailPort = tail.port ?? attributes["tailport"], let headPort = head.port ?? attributes["headport"]
            else {
                throw ImportError(line: line, #"an edge needs both ports, as in "leaf1":"swp49" -- "spine1":"swp1""#)
            }
            try add((tail.node, tailPort), (head.node, headPort), from: "line \(line)")
        }
    }
}

struct DOTLexer {
    enum Token: Equatable {
        case name(String)
        case edge
        case mark(Unicode.Scalar)

        var text: String {
            switch self {
            case .name(let name): JSONValue.quotedPrefix(of: name)
            case .edge: "--"
            case .mark(let mark): JSONValue.quotedPrefix(of: String(mark))
            }
        }
    }

    /// The current token, nil at the end, and the line on which it begins.
    private(set) var token: Token?, line = 1
    private var rest: ArraySlice<UInt8>, nextLine = 1

    init(_ text: [UInt8]) { rest = text[...] }

    /// Whether the text begins with `[strict] graph|digraph [NAME] {`.
    static func beginsGraph(_ text: [UInt8]) -> Bool {
        var lexer = DOTLexer(text)
        var words: [String] = []
        while words.count < 4, (try? lexer.advance()) != nil, case .name(let word)? = lexer.token {
            words.append(word.lowercased())
        }
        return lexer.token != .mark(",") && ["graph", "digraph"].contains(words.first { $0 != "strict" })
    }

    mutating func take(_ expected: Token) throws -> Bool {
        guard token == expected else { return false }
        try advance()
        return true
    }

    /// `NODE`, `NODE:PORT` or `NODE:PORT:COMPASS`, or node and port in one pair of quotation marks.
    mutating func end() throws -> (node: String, port: String?) {
        let node = try name("a device")
        guard try take(.mark(":")) else {
            guard let colon = node.firstIndex(of: ":") else { return (node, nil) }
            return (String(node[..<colon]), String(node[colon...].dropFirst()))
        }
        var port = try name("a port")
        if try take(.mark(":")) {
            // Unquoted breakout ports, such as et-0/0/1:2, look like a compass point.
            let suffix = try name("a compass point")
            if Int(suffix) != nil { port += ":" + suffix }
        }
        return (node, port)
    }

    /// Skips attribute lists, and returns the attributes that name ports.
    mutating func attributes() throws -> [String: String] {
        var found: [String: String] = [:]
        while try take(.mark("[")) {
            while try !take(.mark("]")) {
                let key = try name("an attribute or ]")
                let value = try take(.mark("=")) ? try name("a value") : ""
                if key == "tailport" || key == "headport" { found[key] = value }
                _ = try take(.mark(",")) || take(.mark(";"))
            }
        }
        return found
    }

    private mutating func name(_ what: String) throws -> String {
        guard case .name(var text)? = token else {
            throw ImportError(line: line, "expected \(what), found \(token?.text ?? "the end")")
        }
        try advance()
        while try take(.mark("+")), case .name(let more)? = token {
            text += more
            try advance()
        }
        return text
    }

    mutating func advance() throws {
        try skipBlanks()
        guard let first = rest.first else {
            token = nil
            return
        }
        line = nextLine
        if isAtEdge {
            token = .edge
            drop(2)
        } else if first == "\"" {
            token = .name(try quoted())
        } else if first == "<" {
            var depth = 0
            guard
                let end = rest.firstIndex(where: { byte in
                    depth += byte == "<" ? 1 : byte == ">" ? -1 : 0
                    return depth == 0
                })
            else { throw ImportError(line: line, "the < is never closed") }
            token = .name(String(decoding: rest[..<end].dropFirst(), as: UTF8.self))
            drop(end + 1 - rest.startIndex)
        } else if rest.starts(with: [0xE2, 0x80]) {
            throw ImportError(line: line, #"found a typographic quotation mark or dash; use " and --"#)
        } else if DOTLexer.isNameByte(first) {
            let start = rest
            while let byte = rest.first, DOTLexer.isNameByte(byte), !isAtEdge, !isAtComment { drop(1) }
            token = .name(String(decoding: start[..<rest.startIndex], as: UTF8.self))
        } else {
            token = .mark(Unicode.Scalar(first))
            drop(1)
        }
    }

    private var isAtEdge: Bool { rest.starts(with: "--".utf8) || rest.starts(with: "->".utf8) }
    private var isAtComment: Bool { rest.starts(with: "//".utf8) || rest.starts(with: "/*".utf8) }

    /// More than DOT allows: people leave names such as leaf-1 and Ethernet1/1 unquoted.
    private static func isNameByte(_ byte: UInt8) -> Bool {
        byte >= 0x80 || (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte | 0x20)
            || "_.-/".utf8.contains(byte)
    }

    private mutating func quoted() throws -> String {
        var bytes: [UInt8] = []
        drop(1)
        while let byte = rest.first {
            drop(1)
            if byte == "\"" { return String(decoding: bytes, as: UTF8.self) }
            if byte == "\\", let next = rest.first, next == "\"" || next == "\\" || next == "\n" {
                if next != .newline { bytes.append(next) }
                drop(1)
            } else {
                bytes.append(byte)
            }
        }
        throw ImportError(line: line, "the quotation mark is never closed")
    }

    private mutating func skipBlanks() throws {
        while let byte = rest.first {
            if byte <= 0x20 {
                drop(1)
            } else if rest.starts(with: "/*".utf8) {
                let start = nextLine
                drop(2)
                while !rest.isEmpty, !rest.starts(with: "*/".utf8) { drop(1) }
                guard !rest.isEmpty else { throw ImportError(line: start, "the comment is never closed") }
                drop(2)
            } else if byte == "#" || isAtComment {
                drop(rest.prefix { $0 != .newline }.count)
            } else {
                return
            }
        }
    }

    private mutating func drop(_ count: Int) {
        nextLine += rest.prefix(count).count { $0 == .newline }
        rest = rest.dropFirst(count)
    }
}
