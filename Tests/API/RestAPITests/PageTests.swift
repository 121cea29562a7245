// The files of the pages: all are in the program, refer only to each other, and contain nothing that the security policy would
// block or that would turn a name into markup.

import Foundation
import Testing

@Suite struct PageTests {
    private static let folder = URL(fileURLWithPath: #filePath)
        .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
        .appendingPathComponent("Sources/API/WebUI/Pages")

    private static let names: [String] =
        ((try? FileManager.default.subpathsOfDirectory(atPath: folder.path)) ?? []).filter { $0.contains(".") }.sorted()

    private static func text(of name: String) throws -> String {
        try String(contentsOf: folder.appendingPathComponent(name), encoding: .utf8)
    }

    /// The files that a file loads or links to, relative to the folder.
    private static func references(in name: String) throws -> [String] {
        try text(of: name).matches(of: /(?:src|href)="([^"]*)"|(?:from |import[ (])'(\.[^']*)'/)
            .map { String($0.output.1 ?? $0.output.2 ?? "") }.filter { $0 != "../api-docs" && !$0.hasPrefix("#") }
            // Tests/process/pages/test_manual.py follows these.
            .filter { !$0.hasPrefix("../manual/") }
            .map { reference in
                var resolved = "html/\(name)".split(separator: "/").dropLast()
                for part in reference.split(separator: "/") where part != "." {
                    if part == ".." { _ = resolved.popLast() } else { resolved.append(part) }
                }
                return resolved.joined(separator: "/").replacing(/^html\//, with: "")
            }
    }

    @Test func eachFileIsServedAsItIs() async throws {
        try #require(PageTests.names.count > 20)
        try await withAPI { api in
            for name in PageTests.names {
                let answer = try await api.ask(.call, "/html/\(name)")
                let file = try Data(contentsOf: PageTests.folder.appendingPathComponent(name))
                #expect(answer.status == 200 && answer.body == file, "\(name): is it in Sources/API/CPages/cpages.c?")
                let type = ["html": "text/html", "js": "text/javascript", "css": "text/css", "svg": "image/svg+xml"]
                let expected = try #require(type[String(name.split(separator: ".").last ?? "")])
                #expect(answer.headers["content-type"]?.hasPrefix(expected) == true, "\(name)")
            }
        }
    }

    @Test func folders() async throws {
        try await withAPI { api in
            let first = try await api.ask(.call, "/html/index.html").body
            #expect(try await api.ask(.call, "/html/").body == first)
            let explorer = try await api.ask(.call, "/html/api.html").body
            #expect(try await api.ask(.call, "/api/").body == explorer)
            #expect(try await api.ask(.call, "/api/index.html").body == explorer)
            let leading = try await api.ask(.call, "/api")
            #expect(leading.status == 302 && leading.headers["location"] == "./api/")
            // The query belongs to the page.
            #expect(try await api.ask(.call, "/html/flows.html?keys=x").status == 200)
            for target in ["/html/", "/html/nothing", "/html/..", "/html/%2E%2E%2Fversion", "/html"].dropFirst() {
                #expect(try await api.ask(.call, target).status == 404, "\(target)")
            }
        }
    }

    @Test(arguments: names) func referencesLeadToFiles(name: String) throws {
        for target in try PageTests.references(in: name) { #expect(PageTests.names.contains(target), "\(name): \(target)") }
    }

    /// The linter and the type checker select files by this comment.
    @Test(arguments: names.filter { $0.contains("/") }) func modulesAreTypeChecked(name: String) throws {
        #expect(try PageTests.text(of: name).hasPrefix("// @ts-check\n"))
    }

    @Test(arguments: names) func nothingFromElsewhereAndNoMarkup(name: String) throws {
        let text = try String(contentsOf: PageTests.folder.appendingPathComponent(name), encoding: .utf8)
        // The name of the SVG namespace is an address that is never loaded.
        let own = text.replacing("http://www.w3.org/2000/svg", with: "")
        #expect(own.firstMatch(of: /https?:\/\/|["'`(]\/\//) == nil, "\(name): refers to a host")
        #expect(text.firstMatch(of: /innerHTML|outerHTML|insertAdjacentHTML|document\.write|\beval\(|new Function|DOMParser/) == nil)
        if name.hasSuffix(".html") {
            #expect(text.firstMatch(of: /<script(?![^>]* src=)|<style|\sstyle=|\son\w+=/) == nil, "\(name): the policy stops this")
            #expect(
                text.contains("<html lang=\"en\">") && text.contains("name=\"viewport\"") && text.contains("<h1")
                    && text.contains("<noscript>"))
        }
    }

    /// Limits the total size of what a page may load, uncompressed.
    @Test(arguments: names.filter { $0.hasSuffix(".html") }) func pagesAreLight(page: String) throws {
        var loaded: Set = [page], pending = [page]
        while let name = pending.popLast() {
            pending += try PageTests.references(in: name).filter { !$0.hasSuffix(".html") && loaded.insert($0).inserted }
        }
        #expect(try loaded.reduce(0) { try $0 + PageTests.text(of: $1).utf8.count } < 300_000)
    }
}
