// What users write is parsed without loss, or rejected.

import JSON
import Testing

struct StrictJSONTests {
    private func failure(_ text: String) -> JSONSyntaxError? {
        do throws(JSONSyntaxError) {
            _ = try StrictJSON.parse(Array(text.utf8), sizeMax: 10_000)
            return nil
        } catch {
            return error
        }
    }

    @Test func duplicateMembers() {
        let nested: JSONSyntaxError? = failure("{x:[{a:1,\n 'a':2}]}")
        #expect(nested?.description == #"line 2, column 2: expected each member once, found the duplicate name "a""#)
        #expect(nested?.isWellFormed == true)
        #expect(failure("{a:1,a:1}")?.column == 6)
        #expect(failure("{a:1,a:{b:1,b:1}}")?.column == 6)
        #expect(failure("{a:{b:1},b:{a:2}}") == nil)
        #expect(failure("{a:1,a:1")?.isWellFormed == false)
    }

    @Test(arguments: [
        "0", "-0.0", "0e999", "0.1", "0.10000000000000001", "0.30000000000000004", "80.000000000000000000", "1e9",
        "1e300",
        "9007199254740991", "9007199254740992", "-9223372036854775808", "100000000000000000000", "5e-324",
        "1.7976931348623157e+308", "1.2345678901234567e+19",
    ])
    func exactNumbers(text: String) throws {
        let value: JSONValue = try StrictJSON.parse(Array(text.utf8), sizeMax: 100)
        #expect(value == Double(text).map(JSONValue.number))
        #expect(try StrictJSON.parse(value.bytes(indent: 0), sizeMax: 100) == value)
    }

    @Test(arguments: [
        "9007199254740993", "-9007199254740993", "9007199254740993.0", "9.007199254740993e15", "18446744073709551615",
        "1234567890123456800", "0.123456789012345678901", "1e-400",
    ])
    func inexactNumbers(text: String) throws {
        let message: String? = failure("{id:[{other:1},\(text)]}")?.description
        #expect(message?.hasPrefix(#"line 1, column 16: expected a number in "id" that can be stored exactly"#) == true)
        #expect(try RelaxedJSON.parse(Array(text.utf8), sizeMax: 100) == Double(text).map(JSONValue.number))
    }
}
