// Reads what a server answered, trusting nothing: a member of the wrong type is a fault with its name, never a trap.

internal import Bytes
internal import JSON

struct AnswerReader {
    let object: JSONObject
    /// The server's name for error messages.
    private let source: String

    /// - Parameter sizeMax: in bytes.
    init(_ bytes: [UInt8], source: String, sizeMax: Int = StoreClient.responseBytesMax) throws(StoreFault) {
        let value: JSONValue
        do throws(JSONSyntaxError) {
            value = try RelaxedJSON.parse(bytes, sizeMax: sizeMax)
        } catch {
            throw StoreFault(.damaged, "\(source) returned invalid JSON")
        }
        guard let object = value.object else { throw StoreFault(.damaged, "\(source) did not return a JSON object") }
        self.init(object, source: source)
    }

    private init(_ object: JSONObject, source: String) {
        self.object = object
        self.source = source
    }

    /// nil when the member is absent or null, as in the following functions.
    func text(_ name: String) throws(StoreFault) -> String? {
        guard let value = value(name) else { return nil }
        guard case .string(let text) = value else { throw wrongType(name) }
        return text
    }

    func bytes(_ name: String) throws(StoreFault) -> [UInt8]? {
        guard let text = try text(name) else { return nil }
        guard let bytes = Base64.bytes(text) else { throw wrongType(name) }
        return bytes
    }

    /// A whole number, or a text of one: 64 bits do not fit JSON's numbers (protocol buffers, JSON mapping, int64).
    func number(_ name: String) throws(StoreFault) -> Int64? {
        let number: Int64?
        switch value(name) {
        case nil: return nil
        case .string(let text)?: number = Int64(text)
        case .number(let value)?: number = Int64(exactly: value)
        default: number = nil
        }
        guard let number else { throw wrongType(name) }
        return number
    }

    func flag(_ name: String) throws(StoreFault) -> Bool {
        switch value(name) {
        case nil: return false
        case .bool(let flag)?: return flag
        default: throw wrongType(name)
        }
    }

    func object(_ name: String) throws(StoreFault) -> AnswerReader? {
        guard let value = value(name) else { return nil }
        guard let object = value.object else { throw wrongType(name) }
        return AnswerReader(object, source: source)
    }

    func objects(_ name: String) throws(StoreFault) -> [AnswerReader] {
        switch value(name) {
        case nil: return []
        case .array(let elements)?:
            var objects: [AnswerReader] = []
            for element in elements {
                guard let object = element.object else { throw wrongType(name) }
                objects.append(AnswerReader(object, source: source))
            }
            return objects
        default: throw wrongType(name)
        }
    }

    /// Throws if a member is missing that the answer must have.
    func required<Value>(_ name: String, _ value: Value?) throws(StoreFault) -> Value {
        guard let value else { throw StoreFault(.damaged, "the response from \(source) has no \(name)") }
        return value
    }

    private func value(_ name: String) -> JSONValue? {
        guard let value = object[name], value != .null else { return nil }
        return value
    }

    private func wrongType(_ name: String) -> StoreFault {
        StoreFault(.damaged, "the response from \(source) has the wrong type for \(name)")
    }
}

extension JSONValue {
    static func object(_ members: KeyValuePairs<String, JSONValue>) -> JSONValue {
        var object = JSONObject()
        for (name, value) in members { object.set(name, value) }
        return .object(object)
    }

    /// 64 bits as both APIs want them: in a text.
    static func number64(_ number: Int64) -> JSONValue { .string(String(number)) }
}

extension Candidate {
    /// The candidate as stored beside a lease.
    var json: JSONValue { .object(["name": .string(name), "address": .string(address)]) }

    /// Largest length of each member. Names are those of hosts and pods.
    private static let bytesMax = 512

    init(_ reader: AnswerReader) throws(StoreFault) {
        let name = try reader.required("name", reader.text("name"))
        let address = try reader.required("address", reader.text("address"))
        guard max(name.utf8.count, address.utf8.count) <= Candidate.bytesMax else {
            throw StoreFault(.damaged, "the leader's name or address is longer than \(Candidate.bytesMax) bytes")
        }
        self.init(name: name, address: address)
    }
}
