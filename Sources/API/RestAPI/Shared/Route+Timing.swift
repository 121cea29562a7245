// Reports the CPU time of a request in a Server-Timing header, if the client wants it.

package import HTTPRouter
internal import Supervision
internal import Transport

extension Route {
    package var reportingCPUTime: Route {
        var route = self
        route.handler = { [handler] request in
            guard request.http.headers["weir-timing"] == "cpu" else { return try await handler(request) }
            var (response, time) = try await CPUMeter.measure { try await handler(request) }
            response.headers.add("server-timing", "cpu;dur=\(Int((time / .milliseconds(1)).rounded(.up)))")
            return response
        }
        return route
    }
}
