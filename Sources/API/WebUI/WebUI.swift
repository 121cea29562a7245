// The pages: static files that use the REST API. Their text is in the folder Pages; their paths are here.

package import HTTPRouter
internal import Transport

package enum WebUI {
    /// - Parameter redirect: the target of `/`, relative to it.
    package static func routes(redirect: String) -> [Route] {
        let files = PageFiles.all
        return [
            leading("/", to: redirect, summary: "Redirect to the start page"),
            Route(.get, "/html/", needs: .read, group: "Pages", summary: "Get the start page", answer: .html) { request in
                try answer(request, files["index.html"])
            },
            Route(
                .get, "/html/{file}", needs: .read, group: "Pages", summary: "Get a page or one of its assets",
                pathParameters: [Route.Parameter("file", "File name.", example: "index.html")], answer: .html,
                problems: [404: "page not found"]
            ) { request in
                try answer(request, files[request.parameter("file")])
            },
            leading("/api", to: "./api/", summary: "Redirect to the API explorer"),
            explorer("/api/"), explorer("/api/index.html"),
            leading("/manual", to: "./manual/\(Manual.contentsPath)", summary: "Redirect to the manual"),
            leading("/manual/", to: "./\(Manual.contentsPath)", summary: "Redirect to the manual's contents"),
            Manual.route,
        ] + ["components", "data", "views"].map(modules) + loginFiles.map(loginFile) + ApplicationSupport.routes + LegacyPages.routes
    }

    private static func modules(in folder: String) -> Route {
        let example = PageFiles.all.keys.filter { $0.hasPrefix("\(folder)/") }.min()?.dropFirst(folder.count + 1) ?? ""
        return Route(
            .get, "/html/\(folder)/{file}", needs: .read, group: "Pages", summary: "Get a module of the pages",
            pathParameters: [Route.Parameter("file", "File name.", example: String(example))], answer: .file,
            problems: [404: "page not found"]
        ) { request in
            try answer(request, PageFiles.all["\(folder)/\(request.parameter("file"))"])
        }
    }

    /// The login page and everything that it loads.
    private static let loginFiles = ["login.html", "login.js", "style.css", "icon.svg"]

    private static func loginFile(_ name: String) -> Route {
        Route(.get, "/html/\(name)", needs: .noCredentials, group: "Pages", summary: "Get an asset of the login page", answer: .file) {
            request in
            try answer(request, PageFiles.all[name])
        }
    }

    /// The explorer has two paths, because external links use both.
    private static func explorer(_ path: String) -> Route {
        Route(.get, path, needs: .read, group: "Pages", summary: "Get the API explorer", answer: .html) { request in
            try answer(request, PageFiles.all["api.html"])
        }
    }

    private static func leading(_ path: String, to target: String, summary: String) -> Route {
        Route(.get, path, needs: .read, group: "Pages", summary: summary, answer: .redirect) { _ in
            HTTPResponse(status: 302, headers: ["location": target, "cache-control": "no-cache"])
        }
    }

    /// Ignores the query, which is the state of the page itself.
    private static func answer(_ request: RouteRequest, _ file: StaticDocument?) throws -> HTTPResponse {
        guard let file else { throw HTTPProblem.notFound("page not found; the start page is at /") }
        return file.response(to: request.http)
    }
}
