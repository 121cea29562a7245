// Recognizes the requests of browsers, which act for any page that they show.
//
// The Host header cannot tell: a script may use any name of the server, and a page whose owner has pointed its name at
// the server (DNS rebinding) looks the same.

internal import Transport

enum BrowserDetection {
    /// What shows that a browser has sent the request; nil if nothing does.
    static func evidence(in request: HTTPRequest) -> String? {
        let headers: HTTPHeaderFields = request.headers
        if headers["origin"] != nil { return "it has the header Origin" }
        if headers["sec-fetch-site"] != nil { return "it has the header Sec-Fetch-Site" }
        // Node's fetch sends this field and Accept-Language. A browser never sends it without Sec-Fetch-Site.
        if headers["sec-fetch-mode"] != nil { return nil }
        // A GET over plain HTTP has none of the above. A page can change this field, but cannot remove it.
        if headers["accept-language"] != nil { return "it has the header Accept-Language" }
        // For a browser without a language. PowerShell also calls itself Mozilla, but names no engine.
        return headers["user-agent"]?.contains("Gecko") == true ? "its User-Agent is that of a browser" : nil
    }
}
