// The settings, with their types, defaults and help.

package import Bytes

/// All settings of Weir. To add one, add a member to `SettingKeys`, and its name to a group of `SettingsTable.weir`.
///
/// Settings that sFlow-RT has too use its names and defaults (sflow-rt.com, "System Properties"), so that its configuration
/// files and container arguments remain valid.
package final class SettingKeys: Sendable {
    package static let shared = SettingKeys()

    // MARK: Receiving sFlow

    package let sflowPort = SettingKey<Int>(
        "sflow.port", .port, default: 6343, for: [.serve, .ingest, .doctor],
        help: "UDP port for sFlow datagrams; 0 picks a free one")
    package let sflowAddress = SettingKey<String?>(
        "sflow.address", .bindAddress, default: nil, for: [.serve, .ingest],
        help: "Local address on which to receive sFlow")
    /// Unit: bytes. 16 MiB absorb a burst of some thousand datagrams; Linux counts more than the payload.
    package let sflowRcvbuf = SettingKey<Int>(
        "sflow.rcvbuf", .bytes(4096...1 << 30), default: 16 << 20, for: [.serve, .ingest],
        aliases: [
            .converted(
                "sflow.rcvpktsbuffer", warning: "is converted to bytes at 2028 bytes per packet; prefer",
                expected: "an integer number of packets from 3 to 529458",
                by: { text in
                    Int(text).flatMap { (3...529_458).contains($0) ? String($0 * 2028) : nil }
                })
        ],
        help: "Receive buffer size to request for each socket")
    package let sflowSockets = SettingKey<Int>(
        "sflow.sockets", .integer(1...16), default: 1, for: [.serve, .ingest],
        help: "Number of sockets that share the sFlow port, each with its own receive thread")

    package let sflowPortShared = SettingKey<Bool>(
        "sflow.port.shared", .boolean, default: false, for: [.serve, .ingest],
        help: "Share the sFlow port with other processes of the same user that also set this; the kernel distributes agents among them")
    package let sflowExternalAddress = SettingKey<String?>(
        "sflow.external.address", .optional(.hostAddress), default: nil, for: [.serve, .coordinator],
        help: "Address to which agents send sFlow behind NAT or a Kubernetes service, for the Health page")
    package let sflowExternalPort = SettingKey<Int?>(
        "sflow.external.port", .optional(.port), default: nil, for: [.serve, .coordinator],
        help: "UDP port to which agents send sFlow behind NAT or a Kubernetes service; 0 if it is not known")

    // MARK: Replay and demonstration

    package let replay = SettingKey<String?>(
        "replay", .optional(.file), default: nil, for: [.serve, .ingest, .bench], aliases: [.synonym("sflow.file")],
        help: "Replay a pcap or pcapng capture instead of listening for sFlow")
    package let replayPace = SettingKey<ReplayPace>(
        "replay.pace", .choice, default: .recorded, for: [.serve, .ingest],
        help: "Replay at the recorded speed, or as fast as possible")
    package let replayEnd = SettingKey<ReplayEnd>(
        "replay.end", .choice, default: .loop, for: [.serve, .ingest],
        help:
            """
            What to do at the end of the capture: restart it, keep serving, or exit (with status 1 if the capture is \
            corrupt or contains no sFlow). With hold, the clock stops after a fast replay; at the recorded pace it \
            keeps running, so the metrics expire
            """)
    package let demo = SettingKey<Demo>(
        "demo", .demo, default: .no, for: [.serve, .ingest],
        help:
            """
            Simulate a network instead of listening for sFlow. The value fabric omits the Internet edge and the five \
            weeks of history, as do a data directory and a cluster; gpu simulates a GPU fabric
            """)

    // MARK: HTTP

    package let httpPort = SettingKey<Int>(
        "http.port", .port, default: 8008, for: [.serve, .coordinator],
        help: "TCP port for the REST API and web UI; 0 picks a free one")
    package let httpHostname = SettingKey<String?>(
        "http.hostname", .bindAddress, default: nil, for: [.serve, .coordinator],
        help: "Local address on which to serve HTTP")
    package let httpExternalURL = SettingKey<String?>(
        "http.external.url", .optional(.publicURL), default: nil, for: [.serve, .coordinator],
        help: "URL at which users reach the console, for links in notifications and as an accepted host name; "
            + "defaults to this machine's name and the HTTP port")
    package let httpLog = SettingKey<Bool>(
        "http.log", .boolean, default: false, for: [.serve, .coordinator],
        help: "Log each request")
    package let httpHtml = SettingKey<Bool>(
        "http.html", .boolean, default: true, for: [.serve, .coordinator],
        help: "Serve the web UI")
    package let httpHtmlRedirect = SettingKey<String>(
        "http.html.redirect", .text, default: "./html/index.html", for: [.serve, .coordinator],
        help: "Redirect target for the path /")
    package let httpRest = SettingKey<Bool>(
        "http.rest", .boolean, default: true, for: [.serve, .coordinator],
        help: "Serve the REST API")
    package let httpReadonly = SettingKey<Bool>(
        "http.readonly", .boolean, default: false, for: [.serve, .coordinator],
        help: "Reject REST requests that make changes, with status 403")
    package let httpJsonIndent = SettingKey<Int>(
        "http.json.indent", .integer(0...8), default: 1, for: [.serve, .coordinator],
        help: "Indentation of JSON responses in spaces; 0 writes a single line")
    package let httpConnectionsMax = SettingKey<Int>(
        "http.connections.max", .integer(1...100_000), default: 1024, for: [.serve, .coordinator],
        help:
            """
            Maximum number of concurrent HTTP connections, capped at a third of the open file limit; idle connections are closed to \
            admit new ones
            """)
    package let httpCors = SettingKey<String?>(
        "http.cors", .textOrNo, default: nil, for: [.serve, .coordinator],
        help: "Origin allowed to make cross-origin requests, including changes (Access-Control-Allow-Origin), such as "
            + "https://example.com, or * for any")

    // MARK: Applications

    package let appsDir = SettingKey<String?>(
        "apps.dir", .optional(.directory), default: nil, for: [.serve, .coordinator, .app],
        help:
            "Directory with one subdirectory per application; defaults to apps in the data directory, or in the user's data directory")
    package let scriptFile = SettingKey<[String]>(
        "script.file", .list(of: .file), default: [], for: [.serve, .coordinator],
        help: "Standalone scripts to run; each is served at /script/NAME.js/…/json")
    package let scriptStore = SettingKey<String?>(
        "script.store", .optional(.directory), default: nil, for: [.serve],
        help: "Directory in which scripts persist their values; defaults to store in the data directory")
    package let appAction = SettingKey<AppAction?>(
        "app.action", .optional(.choice), default: nil, for: [.app], help: "Action to perform; usually given as the first argument")
    package let appSource = SettingKey<String?>(
        "app.source", .optional(.text), default: nil, for: [.app],
        help: "For install: an archive, a directory, a git URL or OWNER/NAME of a GitHub repository. Otherwise the application "
            + "name. Usually given as the second argument")
    /// Unit: seconds.
    package let appsSecondsMax = SettingKey<Double>(
        "apps.seconds.max", .seconds(0.1...3600), default: 10, for: [.serve, .coordinator],
        help: "Maximum run time of one call into a script")
    /// Unit: seconds.
    package let appsGraceSeconds = SettingKey<Double>(
        "apps.grace.seconds", .seconds(0.1...3600), default: 20, for: [.serve, .coordinator],
        help: "Time after a script has stopped or restarted until the definitions that it has not set again are removed")
    /// Unit: bytes.
    package let appsMemoryMax = SettingKey<Int>(
        "apps.memory.max", .bytes(64 << 20...1 << 40), default: 512 << 20, for: [.serve, .coordinator],
        help: "Memory limit per script; a script that exceeds it is restarted")
    package let appsHosts = SettingKey<[String]>(
        "apps.hosts", .list(of: .text), default: [], for: [.serve, .coordinator],
        help: "Additional origins from which application pages may load scripts and data, such as https://cdn.example.com")
    package let appsBgp = SettingKey<Bool>(
        "apps.bgp", .boolean, default: true, for: [.serve, .coordinator],
        help: "Allow scripts to change BGP neighbors, routes, FlowSpec rules and DDoS protection without a token")

    // MARK: BGP

    package let bgpStart = SettingKey<Bool>(
        "bgp.start", .boolean, default: false, for: [.serve, .coordinator],
        help: "Enable the BGP speaker, which advertises routes and FlowSpec rules to routers")
    package let bgpPort = SettingKey<Int>(
        "bgp.port", .port, default: 1179, for: [.serve, .coordinator],
        help: "TCP port for incoming BGP connections; 0 picks a free one")
    package let bgpAddress = SettingKey<String?>(
        "bgp.address", .bindAddress, default: nil, for: [.serve, .coordinator],
        help: "Local address on which to listen for BGP")

    package let topologyAdopt = SettingKey<Bool>(
        "topology.adopt", .boolean, default: false, for: [.serve, .coordinator],
        help: "Add discovered links to the topology continuously, replacing configured links that they contradict")

    package let topologyGradeByImpact = SettingKey<Bool>(
        "topology.grade.by.impact", .boolean, default: false, for: [.serve, .coordinator],
        help: "A failed uplink is only a warning while most of its switch's uplinks, and at least two, are up and below 50 % utilization")

    package let pfcReversed = SettingKey<[AddressPrefix]>(
        "pfc.reversed", .list(of: .addressPrefix), default: [], for: [.serve, .coordinator],
        help: "Agents that export sent PFC frames as received and the reverse, as hsflowd on SONiC does")

    package let rdmaMemory = SettingKey<Int?>(
        "rdma.memory", .optional(.bytes(256 << 10...1 << 46)), default: nil, for: [.serve, .worker],
        help: "Memory for ten minutes of RDMA samples, beyond which GPU analysis downsamples. Defaults to a quarter of memory.max")

    package let protect = SettingKey<[AddressPrefix]>(
        "protect", .list(of: .addressPrefix), default: [], for: [.serve, .coordinator],
        help: "Enable DDoS detection and alerts for these prefixes, such as 192.0.2.0/24,2001:db8::/48")

    package let notify = SettingKey<[String]>(
        "notify", .list(of: .text), default: [], for: [.serve, .coordinator],
        // Also a webhook whose scheme is mistyped.
        isSecret: {
            $0.lowercased().contains("http") || $0.split(separator: ",").contains { $0.utf8.count { $0 == UInt8(ascii: "/") } > 2 }
        },
        help: "Send attack notifications to syslog servers (udp://HOST:PORT, tcp://HOST:PORT or tls://HOST:PORT) or webhooks (https://…)")
    package let notifyTemplate = SettingKey<String?>(
        "notify.template", .optional(.file), default: nil, for: [.serve, .coordinator],
        help: "Template file for the webhook body, with placeholders such as ${event}, ${target}, ${kind}, ${group}, ${packets} and ${bits}"
    )
    package let notifyCA = SettingKey<String?>(
        "notify.ca", .optional(.file), default: nil, for: [.serve, .coordinator],
        help: "CA certificates (PEM) for verifying notification targets, in addition to the system trust store")
    package let notifyCert = SettingKey<String?>(
        "notify.cert", .optional(.file), default: nil, for: [.serve, .coordinator],
        help: "Client certificate (PEM) for notification targets that require one, followed by any intermediates")
    package let notifyKey = SettingKey<String?>(
        "notify.key", .optional(.file), default: nil, for: [.serve, .coordinator],
        help: "Private key (PEM) of the notification client certificate; defaults to the certificate's file")

    // MARK: Metrics and flows

    package let define = SettingKey<String?>(
        "define", .optional(.file), default: nil, for: [.serve, .coordinator, .bench],
        help: "YAML or JSON file with flows, thresholds and other definitions to load at startup")
    package let dataDir = SettingKey<String?>(
        "data.dir", .optional(.directory), default: nil, for: [.serve, .coordinator, .worker, .app, .restore],
        help: "Directory for definitions, credentials and the history; /dev/null stores nothing. Defaults to ~/.local/state/weir, "
            + "for a cluster node to a folder in it, and for a demo or replay to none")
    package let executors = SettingKey<Int>(
        "executors", .integer(0...256), default: 0, for: [.serve, .worker],
        help: "Number of threads that process samples; 0 means one per CPU core")
    package let shards = SettingKey<Int>(
        "shards", .integer(0...4096), default: 0, for: [.serve, .coordinator],
        help: "Number of shards across which agents are distributed; 0 means one per thread, or in a cluster "
            + "the stored number, at first 1024")
    /// Unit: seconds.
    package let metricsTimeoutMin = SettingKey<Double>(
        "metrics.timeout.min", .seconds(1...86_400), default: 60, for: [.serve, .coordinator],
        help: "Minimum time for which a metric is retained after its last update")
    /// Unit: seconds.
    package let metricsTimeoutMax = SettingKey<Double>(
        "metrics.timeout.max", .seconds(1...86_400), default: 600, for: [.serve, .coordinator],
        help: "Maximum time for which a metric is retained after its last update; at 600 seconds or more, metrics of agents that "
            + "report less often are retained for two reporting intervals")
    package let eventsMemory = SettingKey<Int?>(
        "events.memory", .optional(.bytes(64 << 10...1 << 30)), default: nil, for: [.serve, .coordinator],
        help: "Memory for the events that clients poll. Defaults to 8M, about 40,000 events, unless events.max is set")
    package let eventsMax = SettingKey<Int?>(
        "events.max", .optional(.integer(1...1_000_000)), default: nil, for: [.serve, .coordinator],
        help: "Maximum number of retained events; by default events.memory limits them")
    package let flowsMemory = SettingKey<Int?>(
        "flows.memory", .optional(.bytes(64 << 10...1 << 30)), default: nil, for: [.serve, .coordinator],
        help: "Memory for the flow records that clients poll. Defaults to 32M, about 150,000 records, unless flows.max is set")
    package let flowsMax = SettingKey<Int?>(
        "flows.max", .optional(.integer(1...1_000_000)), default: nil, for: [.serve, .coordinator],
        help: "Maximum number of retained flow records; by default flows.memory limits them")
    package let definitionsMax = SettingKey<Int>(
        "definitions.max", .integer(1...100_000), default: 5000, for: [.serve, .coordinator],
        help:
            """
            Maximum number of definitions of each kind (flows, thresholds, groups, maps); every flow definition is evaluated for every \
            sample
            """)
    package let agentsMax = SettingKey<Int>(
        "agents.max", .integer(1...16_000_000), default: 1_000_000, for: [.serve, .worker],
        help: "Maximum number of agents per process, as a protection against spoofed agent addresses")
    /// Bytes.
    package let memoryMax = SettingKey<Int?>(
        "memory.max", .optional(.bytes(32 << 20...1 << 46)), default: nil, for: [.serve, .worker],
        help: "Memory limit of the process; near it, the least useful agents and flows are evicted. Defaults to three quarters of "
            + "the host's or container's memory")
    package let metricsAlias = SettingFamily(
        prefix: "metrics.alias.", memberPlaceholder: "NAME",
        help: "Define NAME as an alias for another metric in queries; may be repeated", commands: [.serve, .coordinator],
        member: .metricName, kind: .metricName)

    /// Bytes.
    package let historyMemory = SettingKey<Int?>(
        "history.memory", .optional(.bytes(0...1 << 46)), default: nil, for: [.serve, .worker],
        help: "Memory for the history of datagrams and port counters; 0 disables it. Defaults to 256M or a quarter of memory.max, "
            + "whichever is less")
    package let historyDir = SettingKey<String?>(
        "history.dir", .optional(.directory), default: nil, for: [.serve, .worker, .restore],
        help: "Directory in which the history is persisted; each process needs its own. Defaults to the folder history in data.dir")
    /// Bytes.
    package let historyDiskMax = SettingKey<Int>(
        "history.disk.max", .bytes(0...1 << 46), default: 10 << 30, for: [.serve, .worker],
        help: "Size limit of the history directory; 0 disables it. A pod's emptyDir has a history only if this is set")
    package let historyPayload = SettingKey<Bool>(
        "history.payload", .boolean, default: false, for: [.serve, .worker],
        help: "Also persist the original datagrams, including the payload in sampled headers")
    /// Seconds.
    package let historyRetention = SettingKey<Int?>(
        "history.retention", .optional(.retention(requiresUnit: false)), default: nil, for: [.serve, .worker],
        expectsUnit: true, help: "Age at which the history is deleted, such as 30d. By default only its size is limited")
    package let historyBucket = SettingKey<String?>(
        "history.bucket", .optional(.text), default: nil, for: [.serve, .worker],
        help: "S3-compatible bucket to which the history directory is uploaded, as https://HOST/BUCKET/PREFIX")
    package let historyBucketRegion = SettingKey<String?>(
        "history.bucket.region", .optional(.text), default: nil, for: [.serve, .worker],
        help: "Region of the bucket. Defaults to AWS_REGION, AWS_DEFAULT_REGION or us-east-1")
    package let historyBucketCredentialsFile = SettingKey<String?>(
        "history.bucket.credentials.file", .optional(.file), default: nil, for: [.serve, .worker],
        help: "AWS credentials file for the bucket. Without it, the AWS environment variables are used")
    package let historyBucketPayload = SettingKey<Bool>(
        "history.bucket.payload", .boolean, default: false, for: [.serve, .worker],
        help: "Also upload the original datagrams that history.payload persists")
    /// Seconds.
    package let historyBucketInterval = SettingKey<Int>(
        "history.bucket.interval", .wholeSeconds(1...240), default: 60, for: [.serve, .worker],
        help: "Time between uploads, which is what the loss of a disk costs")
    /// Bytes.
    package let historyBucketCache = SettingKey<Int>(
        "history.bucket.cache", .bytes(0...1 << 36), default: 512 << 20, for: [.serve, .worker],
        help: "Disk space for downloads from the bucket, in addition to history.disk.max")
    /// Seconds.
    package let historyBucketRetention = SettingKey<Int?>(
        "history.bucket.retention", .optional(.retention(requiresUnit: true)), default: nil, for: [.serve, .worker],
        help: "Age at which the archives of departed servers and workers are deleted, instead of the retention that each has recorded")
    package let historyPrometheus = SettingKey<String?>(
        "history.prometheus", .optional(.serverAddress), default: nil, for: [.serve, .coordinator],
        help: "URL of the Prometheus or VictoriaMetrics server that has port counters older than the history")

    package let geoCountry = SettingKey<String?>(
        "geo.country", .optional(.file), default: nil, for: [.serve, .coordinator, .worker],
        help: "Country database in MMDB format (MaxMind or IPinfo schema), for the key function country: (default: that of geoipupdate)")
    package let geoAsn = SettingKey<String?>(
        "geo.asn", .optional(.file), default: nil, for: [.serve, .coordinator, .worker],
        help: "ASN database in MMDB format (MaxMind or IPinfo schema), for the key function asn: (default: that of geoipupdate)")
    package let ouiNames = SettingKey<String?>(
        "oui.names", .optional(.file), default: nil, for: [.serve, .coordinator, .worker],
        help: "IEEE OUI registry (oui.txt), for the key function oui:")
    package let dnsServers = SettingKey<[Endpoint]>(
        "dns.servers", .list(of: .nameServer), default: [], for: [.serve, .coordinator, .worker],
        help: "Name servers for the key function dns: (default: the system's). If set, the console shows reverse DNS names")

    // MARK: Cluster

    package let coordinator = SettingKey<[Endpoint]>(
        "coordinator", .list(of: .endpoint), default: [], for: [.worker, .ingest],
        help: "Cluster addresses of one or more coordinators; any of them redirects to the leader")
    /// Unit: bytes.
    package let workerQueue = SettingKey<Int?>(
        "worker.queue", .optional(.bytes(64 << 10...4 << 30)), default: nil, for: [.ingest],
        help: "Maximum size of the send queue per worker; above half of it, datagrams are downsampled and weighted to compensate. "
            + "Defaults to 64M or three seconds of traffic, whichever is larger")
    package let clusterName = SettingKey<String?>(
        "cluster.name", .optional(.clusterName), default: nil, for: [.coordinator, .worker, .ingest, .restore],
        help: "Name that separates clusters in one etcd or Kubernetes namespace; defaults to weir. A worker or ingest node with a name "
            + "joins no other cluster")
    package let clusterAdopt = SettingKey<String?>(
        "cluster.adopt", .optional(.clusterID), default: nil, for: [.coordinator, .worker],
        help: "ID of another cluster, whose history directory or copied store this cluster takes over")
    package let clusterPort = SettingKey<Int?>(
        "cluster.port", .optional(.port), default: nil, for: [.coordinator, .worker, .ingest],
        help: "TCP port for cluster traffic; 0 picks a free one. Defaults to 7343 for a coordinator, otherwise a free port")
    package let clusterHostname = SettingKey<String?>(
        "cluster.hostname", .optional(.hostAddress), default: nil, for: [.coordinator, .worker, .ingest],
        help: "Local address on which to listen for cluster traffic. Defaults to all with a cluster secret or certificates, "
            + "and otherwise to 127.0.0.1")
    package let clusterAddress = SettingKey<String?>(
        "cluster.address", .optional(.hostAddress), default: nil, for: [.coordinator],
        help: "Host name or address that this coordinator advertises to other nodes; defaults to the host name, or loopback")
    package let clusterTLSCert = SettingKey<String?>(
        "cluster.tls.cert", .optional(.file), default: nil, for: [.coordinator, .worker, .ingest, .restore],
        help:
            """
            Certificate of this node (PEM), followed by any intermediates; together with the key and CA it enables mutual TLS between \
            nodes
            """)
    package let clusterTLSKey = SettingKey<String?>(
        "cluster.tls.key", .optional(.file), default: nil, for: [.coordinator, .worker, .ingest, .restore],
        help: "Private key for this node's certificate (PEM)")
    package let clusterTLSCA = SettingKey<String?>(
        "cluster.tls.ca", .optional(.file), default: nil, for: [.coordinator, .worker, .ingest, .restore],
        help:
            """
            CA certificates (PEM) for verifying other nodes; use a CA dedicated to this cluster. The TLS files are reloaded when they \
            change
            """)
    package let name = SettingKey<String?>(
        "name", .optional(.nodeName), default: nil, for: [.coordinator, .worker, .ingest],
        help: "Name of this node in the cluster; defaults to the host name and the cluster port, or a digest of a worker's directory")
    package let nodeMachine = SettingKey<String?>(
        "node.machine", .optional(.nodeName), default: nil, for: [.coordinator, .worker, .ingest],
        help: "Machine on which this node runs; a shard's replicas are placed on different ones. Defaults to the kernel's boot ID")
    package let nodeZone = SettingKey<String?>(
        "node.zone", .optional(.nodeName), default: nil, for: [.worker],
        help: "Availability zone or rack of this worker; a shard's replicas are placed in different ones")
    package let store = SettingKey<String?>(
        "store", .optional(.text), default: nil, for: [.coordinator, .restore], isSecret: { !$0.hasPrefix("file:") && hasCredentials($0) },
        help: "Store for the shard map, definitions and leader election: file:DIR, etcd:http://HOST:2379[,…] or kubernetes. "
            + "Defaults to the folder cluster in data.dir")
    package let exportDefinitions = SettingKey<Bool>(
        "export.definitions", .boolean, default: false, for: [.coordinator], scope: .commandLineOnly,
        help: "Print the definitions in the store, in the format of --define, and exit")
    package let replicas = SettingKey<Int?>(
        "replicas", .optional(.integer(1...2)), default: nil, for: [.coordinator],
        help: "Number of replicas of each shard; with 2, a worker failure loses no data. Defaults to the stored number, at first 2")
    package let minWorkers = SettingKey<Int>(
        "min.workers", .integer(1...1024), default: 1, for: [.coordinator],
        help: "Number of workers that must join before shards are first assigned")
    /// Unit: seconds.
    package let freezeMax = SettingKey<Double>(
        "freeze.max", .seconds(1...86_400), default: 30, for: [.coordinator],
        help: "How long failover is delayed when more than a third of the workers fail at once, as in a network partition; "
            + "up to ten times as long while they still receive datagrams")
    /// Unit: seconds.
    package let shutdownDelay = SettingKey<Double>(
        "shutdown.delay", .seconds(0...300), default: 0, for: [.coordinator, .ingest],
        help: "How long to keep serving or forwarding after SIGTERM, so that a load balancer can remove this node first; "
            + "SIGINT ends the delay")

    // MARK: Prometheus

    package let prometheusMetricPrefix = SettingKey<String>(
        "prometheus.metric.prefix", .textOrEmpty, default: "sflow_", for: [.serve, .coordinator],
        help: "Prefix of exported metric names")
    package let prometheusType = SettingKey<Bool>(
        "prometheus.type", .boolean, default: false, for: [.serve, .coordinator],
        help: "Also write # HELP and # TYPE lines for agent and flow metrics")

    // MARK: Simulated fabric

    package let target = SettingKey<Endpoint?>(
        "target", .optional(.endpoint), default: nil, for: [.simulate],
        help: "Send the datagrams to this collector")
    package let write = SettingKey<String?>(
        "write", .optional(.file), default: nil, for: [.simulate],
        help: "Write the datagrams to a pcap file, as fast as possible")
    /// The defaults that more than one pod changes: switches with 64 ports.
    static let podDefaults = ["leaves": "48", "spines": "16", "hosts": "48", "rate": "400000"]
    package let pods = SettingKey<Int>(
        "pods", .integer(1...10_000), default: 1, for: [.simulate],
        help: """
            Number of pods. More than one adds a core tier, and the defaults become 48 leaves and 16 spines per pod, \
            48 hosts per leaf and a sampling rate of 400000
            """)
    package let leaves = SettingKey<Int>(
        "leaves", .integer(1...1024), default: 4, for: [.simulate], help: "Number of leaf switches")
    package let spines = SettingKey<Int>(
        "spines", .integer(1...64), default: 2, for: [.simulate], help: "Number of spine switches")
    package let hosts = SettingKey<Int>(
        "hosts", .integer(1...128), default: 4, for: [.simulate], help: "Number of hosts per leaf")
    package let rate = SettingKey<Int>(
        "rate", .integer(1...16_777_215), default: 1000, for: [.simulate, .dns],
        help: "Sampling rate: 1 in N packets")
    package let polling = SettingKey<Int>(
        "polling", .wholeSeconds(1...3600), default: 20, for: [.simulate, .dns],
        help: "Counter polling interval")
    package let elephants = SettingKey<Int>(
        "elephants", .integer(0...10_000), default: 6, for: [.simulate], help: "Number of concurrent large flows")
    package let mice = SettingKey<Int>(
        "mice", .integer(0...100_000), default: 8, for: [.simulate],
        help: "Number of small flows started per second")
    package let duration = SettingKey<Double>(
        "duration", .seconds(0...31_536_000), default: 0, for: [.simulate],
        help: "Duration of the simulation; 0 means unlimited with --target and one minute with --write")
    package let seed = SettingKey<Int>(
        "seed", .integer(0...Int.max), default: 1, for: [.simulate],
        help: "Random seed; the same seed produces the same datagrams")
    package let drops = SettingKey<Bool>(
        "drops", .boolean, default: true, for: [.simulate],
        help: "Send drop notifications")
    package let fault = SettingKey<[String]>(
        "fault", .list(of: .text), default: [], for: [.simulate],
        help:
            "Simulate faults: link-down, link-flap, switch-silent, switch-down, saturation, errors, discards, pfc, dark-lane, silent-loss, "
            + "ecmp-imbalance or lag-imbalance. Append :start=60, :duration=N or :every=N in seconds, or :percent=N of frames lost. "
            + "A bridged network has bridging-loop, broadcast-storm, routing-loop and black-hole, and the harmless "
            + "standby-port, stp-change, access-list, multicast-video, vm-move, mlag, traceroute and rack-boot. "
            + "The faults of a GPU fabric are straggler, errors, hang, link-down, hash-collision, swapped-rails and pfc")
    package let lag = SettingKey<Int>(
        "lag", .integer(1...8), default: 1, for: [.simulate], help: "Number of LAG members between each leaf and each spine")
    package let optics = SettingKey<Bool>(
        "optics", .boolean, default: false, for: [.simulate], help: "Report the optical modules of links between switches")
    package let roce = SettingKey<Bool>(
        "roce", .boolean, default: false, for: [.simulate], help: "Add RoCEv2 traffic with ECN marks, CNPs and PFC counters")
    package let overlay = SettingKey<Bool>(
        "overlay", .boolean, default: false, for: [.simulate], help: "Carry the traffic between leaves in VXLAN tunnels, as with EVPN")

    package let attack = SettingKey<String?>(
        "attack", .optional(.text), default: nil, for: [.serve, .ingest, .simulate],
        help:
            "Simulate a DDoS attack on a host for 30 seconds of every minute: dns, ntp, cldap, memcached, ssdp, udp, syn, synack, "
            + "ack, icmp, fragment or gre. Append :ipv6, :carpet (an entire prefix) or :pulses (in bursts)")

    // MARK: Measurements

    package let job = SettingKey<BenchJob?>(
        "job", .optional(.choice), default: nil, for: [.bench],
        help: "Benchmark to run; usually given as an argument")
    package let seconds = SettingKey<Double>(
        "seconds", .seconds(0.1...86_400), default: 10, for: [.bench],
        help: "Duration of the benchmark")
    package let query = SettingKey<String?>(
        "query", .optional(.text), default: nil, for: [.bench],
        help: "Path and query of the REST request to benchmark; defaults to a standard set of requests")

    // MARK: Diagnosis

    package let agent = SettingKey<String?>(
        "agent", .optional(.text), default: nil, for: [.doctor],
        help: "Address or name of the agent to diagnose; usually given as an argument. Defaults to all agents")
    package let server = SettingKey<String>(
        "server", .serverAddress, default: "http://localhost:8008", for: [.doctor, .app, .user, .token, .definitions, .backup, .promote],
        help: "URL of the REST API")
    package let nodePort = SettingKey<Int>(
        "node.port", .port, default: 30343, for: [.doctor],
        help: "sFlow NodePort to check, if this host is a Kubernetes node")

    // MARK: Publishing

    package let collectors = SettingKey<[Endpoint]>(
        "collectors", .list(of: .collector), default: [], for: [.dns],
        help: "Host names of the collectors, each of which receives all data; usually given as an argument")
    package let domain = SettingKey<String?>(
        "domain", .optional(.hostName), default: nil, for: [.dns],
        help: "DNS domain of the agents; by default, record names are relative to the zone")
    package let ttl = SettingKey<Int>(
        "ttl", .wholeSeconds(1...604_800), default: 60, for: [.dns],
        help: "TTL of the records")

    // MARK: Options of one run

    package let logLevel = SettingKey<LogLevel>(
        "log.level", .logLevel, default: .info, for: Set(Command.allCases),
        help: "Minimum severity of log messages")
    package let logFormat = SettingKey<LogFormat>(
        "log.format", .choice, default: .text, for: Set(Command.allCases),
        help: "Format of the log on standard error; json writes one object per line")
    package let config = SettingKey<[String]>(
        "config", .list(of: .file), default: [], for: Set(Command.allCases), scope: .outsideFiles,
        aliases: [.synonym("system.propertyFiles")],
        help: "Configuration files with name = value lines, or directories of *.conf files; later files override earlier ones")
    package let check = SettingKey<Bool>(
        "check", .boolean, default: false, for: Set(Command.allCases), scope: .commandLineOnly,
        help: "Validate the settings and the files that they name, then exit")
    package let dump = SettingKey<Bool>(
        "dump", .boolean, default: false, for: Set(Command.allCases), scope: .commandLineOnly,
        help: "Print all settings in configuration file format and exit")
    package let help = SettingKey<Bool>(
        "help", .boolean, default: false, for: Set(Command.allCases), scope: .commandLineOnly,
        help: "Print help and exit (also -h)")
    package let version = SettingKey<Bool>(
        "version", .boolean, default: false, for: Set(Command.allCases), scope: .commandLineOnly,
        help: "Print the version and exit (also -V)")
}
