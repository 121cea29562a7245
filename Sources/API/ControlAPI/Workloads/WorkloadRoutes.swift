// Routes that assign addresses and hosts to workloads, and look them up.

internal import APISupport
internal import Bytes
package import HTTPRouter
internal import JSON
internal import QueryDistribution
internal import ResponseCodes
internal import ShardEngine
internal import Supervision
package import TrafficQueries
internal import Transport
internal import Workloads
package import WorkloadService

package struct WorkloadRoutes: Sendable {
    private let service: WorkloadService
    private let hosts: HostResolver
    private let pods: PodWatcher
    private let traffic: TrafficService
    private let indent: Int

    private static let group = "Workloads"
    private static let name = Route.Parameter("name", "Name of the workload.", example: "train-42")
    private static let schema = """
        {"type":"object","properties":{"name":{"type":"string"},"addresses":{"type":"array","items":{"type":"string"}},\
        "hosts":{"type":"array","items":{"type":"string"}},"start":{"type":"integer"},"end":{"type":"integer"},"shared":{"type":"boolean"},"labels":{"type":"object"}}}
        """
    private static let problems = [
        400: "invalid workload", 503: "the store is not available", 507: "the memory for workloads is full",
    ]
    private static let addressesMax = 1000, occupantsMax = 16, listedBytesMax = 32 << 20

    package init(
        _ service: WorkloadService, hosts: HostResolver, pods: PodWatcher, traffic: TrafficService, indent: Int
    ) {
        self.service = service
        self.hosts = hosts
        self.pods = pods
        self.traffic = traffic
        self.indent = indent
    }

    package var routes: [Route] {
        [list, owners, bulk, get, put, delete].map { route in
            var route = route
            route.handler = { [handler = route.handler] request in
                do { return try await handler(request) } catch let error as WorkloadError {
                    throw HTTPProblem(
                        error.reason == .invalid ? 400 : error.reason == .notFound ? 404 : 507, error.description)
                } catch {
                    throw error as? HTTPProblem ?? HTTPProblem(503, "failed to load or store workloads: \(error)")
                }
            }
            return route
        }
    }

    // MARK: Changes

    private var put: Route {
        Route(
            .put, "/workload/{name}/json", needs: .write, group: Self.group,
            summary: "Assign addresses or hosts to a workload",
            details: """
                Weir extension. `start` and `end` are epoch milliseconds, and `start` is now by default. The \
                assignment replaces those \
                of the same name that it overlaps. A body with only `end` ends the latest one. With `shared`, it \
                resumes whenever later assignments of its addresses and hosts have ended.
                """,
            pathParameters: [Self.name], requestSchema: Self.schema, answer: .nothing, problems: Self.problems
        ) { try await apply([WorkloadRequest($0.json(bytesMax: 4 << 20), name: $0.parameter("name"))], of: $0) }
    }

    private var bulk: Route {
        Route(
            .post, "/workloads/json", needs: .write, group: Self.group, summary: "Assign many workloads",
            details:
                """
                Weir extension. Each element has a `name`, and is applied like a PUT. If one is invalid, none is \
                applied.
                """,
            requestSchema: #"{"type":"array","items":\#(Self.schema)}"#, answer: .nothing, problems: Self.problems
        ) { request in
            guard case .array(let elements) = try request.json(bytesMax: DefinitionRoutes.listBytesMax) else {
                throw HTTPProblem.badRequest("expected an array of workloads, each with its name")
            }
            return try await apply(WorkloadRequest.bulk(elements), of: request)
        }
    }

    private func apply(_ changes: [WorkloadRequest], of request: RouteRequest) async throws -> HTTPResponse {
        let before = try await service.table()
        let term = try await service.update { table in
            let now = traffic.now.nanoseconds
            var takesAddress = false
            for change in changes {
                takesAddress = takesAddress || change.takesAddress(in: table, now: now)
                try change.apply(to: &table, now: now)
            }
            guard takesAddress else { return }
            request.warnings.add(
                .sharedWorkloadAddress,
                "another workload still has one of these addresses; "
                    + "its traffic counts for the later one, in all VRFs and at all agents")
        }
        if let start = changes.filter({ $0.hosts?.isEmpty == false }).compactMap(\.start).min() {
            await hosts.catchUp(
                to: start, hasNewHosts: !changes.flatMap { $0.hosts ?? [] }.allSatisfy(before.isAssigned))
        }
        try await service.commit(term)
        return HTTPResponse(status: 204)
    }

    private var delete: Route {
        Route(
            .delete, "/workload/{name}/json", needs: .write, group: Self.group, summary: "Delete a workload",
            details: "Weir extension. Its past traffic loses the name too. To end a workload, PUT its `end` instead.",
            pathParameters: [Self.name],
            queryParameters: [
                Route.Parameter("start", "Delete only the assignment with this start.", allowsEmpty: false)
            ],
            answer: .nothing, problems: [404: "workload not found", 503: "the store is not available"]
        ) { request in
            let start = try time("start", of: request)
            let term = try await service.update { table in
                let found = table.timeline(ofName: request.parameter("name")).starting(
                    in: start.map { $0..<$0 + 1 } ?? 0..<Int64.max)
                guard !found.isEmpty else {
                    throw WorkloadError(.notFound, "workload not found among those assigned through the API")
                }
                for workload in found { table.remove(workload.id) }
            }
            try await service.commit(term)
            return HTTPResponse(status: 204)
        }
    }

    // MARK: Queries

    private var get: Route {
        Route(
            .get, "/workload/{name}/json", needs: .read, group: Self.group,
            summary: "Get the latest assignment of a workload",
            details: "Weir extension. `hostAddresses` has the addresses that have been learned for each of its hosts.",
            pathParameters: [Self.name], answer: .json(schema: Self.schema), problems: [404: "workload not found"]
        ) { request in
            let table = try await service.table()
            let name = request.parameter("name")
            guard let workload = table.timeline(ofName: name).latest() ?? table.listed(where: { $0.name == name }).first
            else {
                throw HTTPProblem.notFound("workload not found; see /workloads/json")
            }
            var body = workload.json
            var learned = JSONObject()
            for (host, addresses) in zip(workload.hosts, table.hostAddresses(of: workload)) {
                learned.set(host, .array(addresses.map { .string($0.description) }))
            }
            body.set("hostAddresses", .object(learned))
            return .json(indent: indent) { $0.value(.object(body)) }
        }
    }

    private var list: Route {
        Route(
            .get, "/workloads/json", needs: .read, group: Self.group, summary: "List and search workloads",
            details: "Weir extension. The matching assignments, the latest first, and their `total` number.",
            queryParameters: [
                Route.Parameter(
                    "search", "An IP address, or a part of a name, a host or a label's value; case is ignored."),
                Route.Parameter("name", "Only the assignments of this workload.", allowsEmpty: false),
                Route.Parameter("from", "Only assignments that end after this time.", example: "-1h"),
                Route.Parameter("to", "Only assignments that start before this time."),
                Route.Parameter("limit", "Number of assignments, up to 10000; by default 100."),
                Route.Parameter("offset", "Number of assignments to skip."),
            ],
            answer: .json(
                schema:
                    #"{"type":"object","properties":{"workloads":{"type":"array"},"total":{"type":"integer"},"status":{"type":"object"}}}"#
            ), problems: [400: "invalid parameter"]
        ) { request in
            let limit = try request.count("limit", default: 100, max: 10_000)
            let offset = try request.count("offset", default: 0, max: 100_000_000)
            let name = request.text("name")
            let from = try time("from", of: request) ?? 0
            let to = try time("to", of: request) ?? .max
            guard from < to else {
                throw HTTPProblem.invalidParameter("from", "the interval is empty: from must be before to")
            }
            let table = try await service.table()
            let matches = request.text("search").map(table.matcher)
            let found = table.listed(isSorted: limit > 0) {
                $0.overlaps(from..<to) && name ?? $0.name == $0.name && matches?($0) ?? true
            }
            let listed = Self.fitting(found.dropFirst(offset).prefix(limit), in: request)
            let status = await status(table)
            return .json(indent: indent) { json in
                json.object { json in
                    json.member("workloads") { json in
                        json.array { json in
                            for workload in listed { json.element { $0.value(.object(workload.json)) } }
                        }
                    }
                    json.member("total", found.count)
                    json.member("status") { $0.value(.object(status)) }
                }
            }
        }
    }

    private static func fitting(_ page: ArraySlice<Workload>, in request: RouteRequest) -> ArraySlice<Workload> {
        var byteCount = 0
        for index in page.indices {
            guard byteCount < listedBytesMax else {
                request.warnings.add(
                    .listTruncated, "the page is too large and was truncated; continue with offset=\(index)")
                return page[..<index]
            }
            byteCount += page[index].byteCount
        }
        return page
    }

    private func status(_ table: WorkloadTable) async -> JSONObject {
        let status = await service.status
        var object = JSONObject()
        var watcher = JSONObject()
        object.set("assignments", .number(Double(table.count - table.adapterCount)))
        object.set("bytes", .number(Double(table.byteCount)))
        object.set("bytesMax", .number(Double(status.bytesMax)))
        object.set("evicted", .number(Double(status.evicted)))
        object.set("durable", .bool(status.isDurable))
        object.set("complete", .bool(status.isComplete))
        if let time = await pods.lastContact {
            watcher.set("lastContact", .number(Double(time / Workload.millisecond)))
        }
        if case .failure(let error) = await pods.outcome { watcher.set("error", .string(error.description)) }
        if pods.isEnabled { object.set("kubernetes", .object(watcher)) }
        return object
    }

    private var owners: Route {
        Route(
            .get, "/workloads/owners/json", needs: .read, group: Self.group, summary: "Look up the owners of addresses",
            details: "Weir extension. The workload that the key function `workload:` finds for each address, or null. "
                + "`sharedWith` names up to \(Self.occupantsMax) other workloads on its host.",
            queryParameters: [
                Route.Parameter(
                    "address", "Up to 1000 IP addresses, separated by `,`.", example: "10.0.0.1", isRequired: true,
                    isRepeatable: true),
                Route.Parameter("time", "By default now.", example: "-1h"),
            ],
            answer: .json(
                schema: #"{"type":"object","properties":{"time":{"type":"integer"},"owners":{"type":"object"}}}"#),
            problems: [400: "invalid address or time"]
        ) { request in
            let texts = request.values("address").flatMap { $0.split(separator: ",").map(String.init) }
            guard (1...Self.addressesMax).contains(texts.count) else {
                throw HTTPProblem.invalidParameter(
                    "address",
                    "address: expected 1 to \(Self.addressesMax) IP addresses, separated by commas")
            }
            let table = try await service.table()
            let time = try time("time", of: request) ?? traffic.now.nanoseconds
            lazy var occupants = table.occupants(at: time)
            var owners = JSONObject()
            var body = JSONObject()
            for text in texts {
                guard let address = IPAddress(text) else {
                    throw HTTPProblem.invalidParameter("address", "address=\(text): expected an IP address")
                }
                let workload = table.owner(of: address, at: time)
                var owner = workload?.summaryJSON
                if let host = table.host(of: address, at: time) {
                    owner?.set("host", .string(host))
                    let others = occupants(host).filter { $0 !== workload }.prefix(Self.occupantsMax)
                    if !others.isEmpty { owner?.set("sharedWith", .array(others.map { .string($0.name) })) }
                }
                owners.set(text, owner.map(JSONValue.object) ?? .null)
            }
            body.set("time", .number(Double(time / Workload.millisecond)))
            body.set("owners", .object(owners))
            return .json(indent: indent) { $0.value(.object(body)) }
        }
    }

    private func time(_ name: String, of request: RouteRequest) throws -> Int64? {
        try request.time(name, now: traffic.now.nanoseconds / Workload.millisecond).map {
            $0 * Workload.millisecond
        }
    }
}
