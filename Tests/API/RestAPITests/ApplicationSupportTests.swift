// What pages of applications load from /inc/.

import Foundation
import Testing
import WebUI

@Suite struct ApplicationSupportTests {
    private static let folder = URL(fileURLWithPath: #filePath)
        .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
        .appendingPathComponent("Sources/API/WebUI/Widgets")

    @Test func eachWidgetIsServedAsItIs() async throws {
        let names = try FileManager.default.subpathsOfDirectory(atPath: Self.folder.path).filter {
            $0.contains(".") && !$0.hasSuffix(".md")
        }
        try #require(names.count > 10)
        try await withAPI { api in
            for name in names {
                let answer = try await api.ask(.call, "/inc/\(name)")
                let file = try Data(contentsOf: Self.folder.appendingPathComponent(name))
                #expect(answer.status == 200 && answer.body == file, "\(name): is it in Sources/API/CPages/cpages.c?")
                let type = ["js": "text/javascript", "css": "text/css", "svg": "image/svg+xml", "png": "image/png"]
                let expected = try #require(type[String(name.split(separator: ".").last ?? "")])
                #expect(
                    answer.headers["content-type"]?.hasPrefix(expected) == true && answer.headers["etag"] != nil,
                    "\(name)")
            }
        }
    }

    /// With its package or without: a file comes, or the answer says what to install.
    @Test(arguments: [
        ("jquery.min.js", "libjs-jquery"), ("popper.min.js", "libjs-popper.js"),
        ("bootstrap.min.css", "libjs-bootstrap4"),
        ("jquery-ui/jquery-ui.structure.min.css", "libjs-jquery-ui"),
        ("DataTables/js/jquery.dataTables.min.js", "libjs-jquery-datatables"),
        ("jquery-ui/images/ui-icons_222222_256x240.png", "libjs-jquery-ui-theme-smoothness"),
    ])
    func librariesComeFromPackages(name: String, package: String) async throws {
        try await withAPI { api in
            let answer = try await api.ask(.call, "/inc/\(name)")
            if FileManager.default.fileExists(atPath: "/usr/share/doc/\(package)") {
                #expect(answer.status == 200 && answer.body.count > 1000)
            } else {
                #expect(
                    answer.status == 404
                        && String(decoding: answer.body, as: UTF8.self).contains("apt-get install \(package)"))
            }
        }
    }

    @Test(arguments: [
        "nothing.js", "..%2Fhtml%2Findex.html", "%2Fetc%2Fpasswd", "img/..%2Fgauge.css", "img", "a/b/c/d",
    ])
    func nothingElseIsThere(name: String) async throws {
        try await withAPI { api in
            let answer = try await api.ask(.call, "/inc/\(name)")
            #expect(answer.status == 404)
        }
    }
}
