// The error that request handlers throw: every error response of the API has this one shape.

package import JSON
package import ResponseCodes
package import Transport
internal import NIOCore

/// Thrown by handlers; becomes `{"error": {"status": …, "message": …}}`. The message tells the user what to change.
package struct HTTPProblem: Error, Sendable {
    package let status: Int
    package let message: String
    package var headers: HTTPHeaderFields = [:]

    /// The code and its parameters, for the header `Weir-Error`.
    private let code: JSONObject

    private static let codeBytesMax = 1_024

    /// - Parameter code: nil for the default code of the status.
    package init(
        _ status: Int, _ message: String, code: ErrorCode? = nil, parameters: CodeParameters = [:],
        headers: HTTPHeaderFields = [:]
    ) {
        self.code = (code ?? ErrorCode(status: status)).json(with: parameters)
        self.status = status
        self.message = message
        self.headers = headers
    }

    package static func badRequest(_ message: String) -> HTTPProblem { HTTPProblem(400, message) }
    package static func notFound(_ message: String) -> HTTPProblem { HTTPProblem(404, message) }

    package static func invalidParameter(_ name: String, _ message: String) -> HTTPProblem {
        HTTPProblem(400, message, code: .invalidParameter, parameters: ["parameter": name])
    }

    package static func missingParameter(_ name: String, _ message: String) -> HTTPProblem {
        HTTPProblem(400, message, code: .missingParameter, parameters: ["parameter": name])
    }

    package var response: HTTPResponse { response { _ in } }

    /// - Parameter members: writes further members of the body, beside `error`.
    package func response(adding members: (inout JSONWriter) -> Void) -> HTTPResponse {
        var json = JSONWriter(indent: 1)
        json.object { json in
            json.member("error") { json in
                json.object { json in
                    json.member("status", status)
                    json.member("message", message)
                }
            }
            members(&json)
        }
        json.finish()
        var headers = headers
        headers.add("content-type", "application/json")
        headers.add("cache-control", "no-cache, no-store")
        headers.add("weir-error", code.headerValue(bytesMax: HTTPProblem.codeBytesMax))
        return HTTPResponse(status: status, headers: headers, body: .bytes(ByteBuffer(bytes: json.take())))
    }
}
