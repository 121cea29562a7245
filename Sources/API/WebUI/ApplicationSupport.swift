// What pages of applications find on the server beside their own files: widgets from the folder Widgets, and libraries
// from packages.

internal import HTTPRouter
internal import Transport

enum ApplicationSupport {
    static let routes = [
        file("/inc/{file}", [Route.Parameter("file", "File name.", example: "stripchart.css")]),
        file(
            "/inc/{folder}/{file}",
            [
                Route.Parameter("folder", "Folder.", example: "img"),
                Route.Parameter("file", "File name.", example: "inmon.svg"),
            ]),
        file(
            "/inc/{folder}/{part}/{file}",
            [
                Route.Parameter("folder", "Folder.", example: "DataTables"),
                Route.Parameter("part", "Subdirectory.", example: "images"),
                Route.Parameter("file", "File name.", example: "details_open.png"),
            ]),
    ]

    private static func file(_ path: String, _ parameters: [Route.Parameter]) -> Route {
        Route(
            .get, path, needs: .read, group: "Applications", summary: "Get a library or widget for application pages",
            details: "The widgets are built in; the libraries come from Debian packages.", pathParameters: parameters,
            answer: .file,
            problems: [404: "file not found, or the package that provides it is not installed"]
        ) { request in
            let name = parameters.map { request.parameter($0.name) }.joined(separator: "/")
            let packaged = try await PackagedFile.document(name)
            guard let document = packaged ?? PageFiles.all["inc/\(name)"] else {
                throw HTTPProblem.notFound("/inc/\(name) not found: it is not provided by Weir or a supported package")
            }
            return document.response(to: request.http)
        }
    }
}
