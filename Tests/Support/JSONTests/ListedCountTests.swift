import JSON
import Testing

@Suite struct ListedCountTests {
    @Test(arguments: [
        ("{}", 0), ("{\"a\":[]}", 0), ("{\"a\":[\"1\",\"2\"],\"b\":\"3,4\"}", 4), ("{a:['1', 2 ,], 'b,c' : '5' }", 3),
        ("{/* 1,2 */ a:[ // ,\n 80,443,'x\\',y']}", 3), ("{a:80,b:[1]}", 2), ("", 0), ("]]],,", 0), ("{\"a\":\"1", 1),
    ])
    func values(text: String, count: Int) { #expect(RelaxedJSON.listedCount(Array(text.utf8)) == count, "\(text)") }
}
