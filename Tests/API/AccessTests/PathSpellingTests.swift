// However a path is spelled, a handler runs only after its own permission was checked, and sees the parameters that the
// check saw.

import Bytes
import Logging
import NIOCore
import SeededRandom
import Synchronization
import Testing

@testable import HTTPRouter
@testable import Transport

@Suite struct PathSpellingTests {
    private final class Journal: Sendable {
        let checked = Mutex<[String]>([]), handled = Mutex<[String]>([])
    }

    private static let pieces = [
        "bgp", "group", "route", "json", "site", "other", "/", "//", ".", "..", "%", "%2", "%25", "%2F", "%2f", "%2e",
        "%00", "%zz", ";",
        "\\",
        "\u{301}", "é", "%C3%A9", "%ff", "+", "?", "#", "36", "62",
    ]

    private func router(_ journal: Journal) -> Router {
        func route(_ path: String, _ permission: Permission) -> Route {
            Route(.put, path, needs: permission, group: "", summary: "", answer: .nothing) { request in
                journal.handled.withLock { $0.append("\(path) \(request.parameter("name"))") }
                return HTTPResponse(status: 204)
            }
        }
        let group = Permission.write(orProtectIf: "") { request in
            journal.checked.withLock { $0.append("/group/{name}/json \(request.parameter("name"))") }
            return request.parameter("name") == "site"
        }
        return Router(
            [route("/bgp/route/{name}/json", .protect), route("/group/{name}/json", group)], access: NoAuthentication(),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    /// Encodes random characters, also those of earlier escapes, and inserts random pieces.
    private func misspell(_ path: String, _ random: inout SeededGenerator) -> String {
        var text = path
        for _ in 0..<Int.random(in: 0...3, using: &random) {
            text = text.enumerated().map { index, character in
                guard index > 0, random.chance(9) else { return String(character) }
                if random.chance(8) { return (Self.pieces.randomElement(using: &random) ?? "") + String(character) }
                return character.utf8.map {
                    "%" + ($0 < 16 ? "0" : "") + String($0, radix: 16, uppercase: random.chance(2))
                }.joined()
            }.joined()
        }
        return text
    }

    /// The obvious way: split the raw target, then decode each segment once.
    private func reference(_ target: String) -> [String]? {
        let path = target.utf8.prefix { $0 != UInt8(ascii: "?") && $0 != UInt8(ascii: "#") }
        let segments = path.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map {
            PercentCoding.decode(Substring($0))
        }
        return segments.contains(nil) ? nil : segments.dropFirst().compactMap { $0 }
    }

    @Test(arguments: seeds(8)) func theCheckSeesWhatTheHandlerSees(seed: UInt64) async throws {
        var random = SeededGenerator(seed: seed)
        var statuses: Set<Int> = []
        let writer = Caller(name: "writer", role: .write, authentication: .token)
        for _ in 0..<1000 {
            let path = try #require(
                ["/bgp/route/site/json", "/group/site/json", "/group/other/json"].randomElement(using: &random))
            let text = misspell(path, &random)
            let segments = reference(text)
            let target = try #require(RequestTarget(text))
            // Scripts and other coordinators reach the router without the transport's normalization.
            for path in [
                target.path, String(Substring(text.utf8.prefix { $0 != UInt8(ascii: "?") && $0 != UInt8(ascii: "#") })),
            ] {
                let journal = Journal()
                let status = await router(journal).dispatch(HTTPRequest(method: "PUT", path: path), as: writer).response
                    .status
                let expected: Int =
                    switch segments {
                    case nil: 400
                    case let found? where found.count == 4 && found[..<2] == ["bgp", "route"] && found[3] == "json": 403
                    case let found? where found.count == 3 && found[0] == "group" && found[2] == "json":
                        found[1] == "site" ? 403 : 204
                    default: 404
                    }
                #expect(status == expected, "seed \(seed): \(text)")
                let handled = journal.handled.withLock { $0 }
                let checked = journal.checked.withLock { $0 }
                #expect(handled == (status == 204 ? checked : []), "seed \(seed): \(text)")
                statuses.insert(status)
            }
        }
        #expect(statuses == [204, 400, 403, 404])
    }
}
