// The JSON that a request brings.

package import HTTPRouter
package import JSON
internal import NIOCore
internal import ResponseCodes
internal import Transport

extension RouteRequest {
    package func json(bytesMax: Int) throws -> JSONValue {
        let text = http.body.getBytes(at: http.body.readerIndex, length: http.body.readableBytes) ?? []
        guard !text.isEmpty else {
            throw HTTPProblem(400, "the request body is empty: expected JSON", code: .invalidJSON)
        }
        guard text.count <= bytesMax else { throw HTTPProblem(413, "the request body exceeds \(bytesMax) bytes") }
        do throws(JSONSyntaxError) {
            return try StrictJSON.parse(text, sizeMax: bytesMax)
        } catch {
            throw HTTPProblem(400, error.description, code: .invalidJSON)
        }
    }
}
