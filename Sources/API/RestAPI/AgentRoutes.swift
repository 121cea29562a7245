// Routes for agents and their data sources.

internal import APISupport
internal import Bytes
internal import Definitions
internal import HTTPRouter
internal import JSON
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import SFlow
internal import ShardEngine
internal import TrafficQueries

struct AgentRoutes: Sendable {
    let traffic: TrafficService
    let resolver: AgentResolver
    let indent: Int

    var routes: [Route] { [agents, AgentList.totals(traffic, indent: indent), dataSources, dataSource] }

    private var agents: Route {
        Route(
            .get, "/agents/json", needs: .read, group: "Agents", summary: "List agents with their datagram and sample statistics",
            details: "An object keyed by agent address. `firstSeen` and `lastSeen` are ages in milliseconds; `uptime` is the agent's "
                + "uptime in milliseconds. If several devices share an agent address, `sFlowAgentSharedBy` lists their source "
                + "addresses and `sFlowCounterSamplesLeftOut` counts the counter samples that were ignored because another of the "
                + "devices reports the same port. `name` is the name assigned with `/name`, or the node in the topology of an agent "
                + "without a `hostName`.",
            queryParameters: [
                Route.Parameter("agent", "Filter by agent address or host name; may be repeated.", example: "10.0.0.1", isRepeatable: true)
            ] + AgentList.parameters + [.label],
            answer: .json(schema: #"{"type":"object","additionalProperties":{"type":"object"}}"#), problems: [400: "invalid parameter"]
        ) { request in
            let names = request.values("agent")
            let selector = try await resolver.restrict(names.isEmpty ? .all : AgentSelector(listing: names), toLabelsOf: request)
            let instant = traffic.now
            var all = try await traffic.queries(for: request).gather(AgentQuery(agents: selector), at: instant)
            all.addConfiguredNames(from: traffic.definitions().assignedNames, traffic.definitions().topology)
            let (agents, count) = try AgentList.select(all, request)
            let shared = try await traffic.queries(for: request).gather(AgentSharingQuery(agents: selector), at: instant)
            let sharing = Dictionary(shared.map { ($0.agent, $0) }) { first, _ in first }
            return .json(indent: indent) { json in
                json.object { json in
                    for agent in agents {
                        json.member(agent.address.description) { json in write(agent, sharing[agent.address], instant, &json) }
                    }
                }
            }.counting(count)
        }
    }

    private func write(_ agent: AgentSummary, _ sharing: AgentSharing?, _ instant: Instant, _ json: inout JSONWriter) {
        json.object { json in
            json.member("sFlowDatagramSource") { json in
                json.array { json in
                    for source in agent.statistics.udpSources { json.element { $0.string(source.description) } }
                }
            }
            if let sharing {
                json.member("sFlowAgentSharedBy") { json in
                    json.array { json in for device in sharing.devices { json.element { $0.string(device.description) } } }
                }
                json.member("sFlowCounterSamplesLeftOut", sharing.countersLeftOut)
            }
            json.member("sFlowDatagramsReceived", agent.statistics.datagrams)
            json.member("sFlowDatagramsLost", agent.statistics.lost)
            json.member("sFlowDatagramsOutOfOrder", agent.statistics.outOfOrder)
            json.member("sFlowDatagramsDuplicates", agent.statistics.duplicates)
            json.member("sFlowRestarts", agent.statistics.restarts)
            json.member("sFlowFlowSamples", agent.flow.samples)
            json.member("sFlowFlowDatasources", agent.flow.dataSources)
            json.member("sFlowFlowDrops", agent.flow.drops)
            writeLoss("sFlowFlow", agent.flow, &json)
            json.member("sFlowCounterSamples", agent.counter.samples)
            json.member("sFlowCounterDatasources", agent.counter.dataSources)
            writeLoss("sFlowCounter", agent.counter, &json)
            json.member("sFlowNotificationSamples", agent.notification.samples)
            json.member("sFlowNotificationDatasources", agent.notification.dataSources)
            json.member("sFlowNotificationDrops", agent.notification.drops)
            writeLoss("sFlowNotification", agent.notification, &json)
            writeFaults(agent, &json)
            if let name = agent.hostName { json.member("hostName", name) }
            if let name = agent.configuredName { json.member("name", name) }
            json.member("firstSeen", instant.age(of: agent.firstArrival))
            json.member("lastSeen", instant.age(of: agent.lastArrival))
            json.member("uptime", agent.uptimeMilliseconds)
        }
    }

    private func writeLoss(_ prefix: String, _ samples: SampleTotals, _ json: inout JSONWriter) {
        json.member("\(prefix)LostSamples", samples.lost)
        json.member("\(prefix)DuplicateSamples", samples.duplicates)
        json.member("\(prefix)OutOfOrderSamples", samples.outOfOrder)
    }

    /// Writes the decoding errors in the agent's datagrams, if there are any.
    private func writeFaults(_ agent: AgentSummary, _ json: inout JSONWriter) {
        let faults = agent.faultCounts
        guard !faults.isEmpty else { return }
        json.member("faults") { json in
            json.object { json in
                for (reason, count) in faults.sorted(by: { $0.0 < $1.0 }) { json.member(reason, count) }
            }
        }
    }

    private var dataSources: Route {
        Route(
            .get, "/datasources/{agents}/json", needs: .read, group: "Agents", summary: "Get the sampling statistics of data sources",
            details: "Weir extension. `effectiveSamplingRate` is the increase of the sample pool per received sample, which "
                + "compensates for lost samples. It equals `samplingRate` if the agent's sample pool is implausible.",
            pathParameters: [.agents], queryParameters: Route.Parameter.paging(searching: "the agent address or port name"),
            answer: .json(schema: #"{"type":"array","items":{"type":"object"}}"#),
            problems: [400: "invalid agents"]
        ) { request in
            let selector = try await resolver.agents(of: request)
            let (sources, count) = try await traffic.queries(for: request).items(of: DataSourceQuery.self, at: selector, request.page())
            return .json(indent: indent) { json in
                json.array { json in
                    for source in sources { json.element { $0.object { write(source, &$0) } } }
                }
            }.counting(count)
        }
    }

    private func write(_ source: DataSourceSummary, _ json: inout JSONWriter) {
        json.member("agent", source.agent.description)
        json.member("dataSource", source.source.description)
        if let name = source.interfaceName { json.member("ifname", name) }
        json.member("samplingRate", source.samplingRate)
        json.member("effectiveSamplingRate", source.effectiveSamplingRate)
        json.member("flowSamples", source.samples)
        json.member("flowLostSamples", source.lost)
        json.member("flowDrops", source.drops)
    }

    private var dataSource: Route {
        Route(
            .get, "/datasource/{agent}/{source}/json", needs: .read, group: "Agents",
            summary: "Get the sampling and polling statistics of one data source",
            details: "Weir extension. The sampling statistics of `/datasources`, if any, and `effectivePollingInterval`: the time "
                + "between the last two counter samples in milliseconds.",
            pathParameters: [
                Route.Parameter("agent", "Agent address or host name.", example: "10.0.0.1"),
                Route.Parameter("source", "Data source of the agent.", example: "1"),
            ],
            answer: .json(schema: #"{"type":"object"}"#), problems: [404: "the agent has sent no samples for this data source"]
        ) { request in
            let selector = try await resolver.resolve(AgentSelector(listing: [request.parameter("agent")]), for: request),
                name = request.parameter("source")
            let instant = traffic.now
            let sampling = try await traffic.queries(for: request).gather(DataSourceQuery(agents: selector), at: instant)
                .first { $0.source.description == name }
            let polling = try await traffic.queries(for: request).gather(PollingQuery(agents: selector), at: instant)
                .first { $0.source.description == name }
            guard sampling != nil || polling != nil else {
                throw HTTPProblem.notFound(
                    "no samples for this data source; see /metric/\(request.parameter("agent"))/json")
            }
            return .json(indent: indent) { json in
                json.object { json in
                    if let sampling {
                        write(sampling, &json)
                    } else if let polling {
                        json.member("agent", polling.agent.description)
                        json.member("dataSource", polling.source.description)
                        if let name = polling.interfaceName { json.member("ifname", name) }
                    }
                    json.member("counterSamples", polling?.samples ?? 0)
                    if let interval = polling?.interval { json.member("effectivePollingInterval", interval / 1_000_000) }
                }
            }
        }
    }
}
