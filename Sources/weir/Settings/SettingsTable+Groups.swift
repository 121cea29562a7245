// Weir's table of settings: the groups and the order in which help, dumps and the reference list them.

extension SettingsTable {
    package static let weir = SettingsTable(
        groups: groups(of: .shared), withoutEffect: sflowRTProperties, ofApplications: applicationProperties,
        // Those of Weir's own scripts, and the version as a Dockerfile would set it.
        foreignVariables: [
            "WEIR_BINARY", "WEIR_REVISION", "WEIR_SHARED", "WEIR_SLURM_CONFIG", "WEIR_STATE_DIR", "WEIR_TESTBED",
            "WEIR_URL", "WEIR_VERSION",
        ])

    private static func groups(of keys: SettingKeys) -> [SettingGroup] {
        [
            SettingGroup(
                "Receiving sFlow", keys.sflowPort, keys.sflowAddress, keys.sflowRcvbuf, keys.sflowSockets,
                keys.sflowPortShared, keys.sflowExternalAddress, keys.sflowExternalPort),
            SettingGroup("Benchmark", keys.job, keys.seconds, keys.query),
            SettingGroup("Replay and demo", keys.replay, keys.replayPace, keys.replayEnd, keys.demo),
            SettingGroup(
                "HTTP", keys.httpPort, keys.httpHostname, keys.httpLog, keys.httpHtml, keys.httpHtmlRedirect,
                keys.httpRest, keys.httpReadonly, keys.httpJsonIndent, keys.httpConnectionsMax, keys.httpCors,
                keys.httpExternalURL),
            SecurityKeys.shared.group,
            SNMPKeys.shared.group,
            WorkloadKeys.shared.group,
            NetBoxKeys.shared.group,
            DefinitionsKeys.shared.group,
            BackupKeys.shared.group,
            SettingGroup(
                "Applications", keys.appAction, keys.appSource, keys.appsDir, keys.scriptFile, keys.scriptStore,
                keys.appsSecondsMax,
                keys.appsGraceSeconds,
                keys.appsMemoryMax,
                keys.appsHosts,
                keys.appsBgp),
            SettingGroup(
                "History", keys.historyMemory, keys.historyDir, keys.historyDiskMax, keys.historyPayload,
                keys.historyRetention, keys.historyBucket, keys.historyBucketRegion, keys.historyBucketCredentialsFile,
                keys.historyBucketPayload, keys.historyBucketInterval, keys.historyBucketCache,
                keys.historyBucketRetention,
                keys.historyPrometheus),
            SettingGroup(
                "Fabric health", keys.topologyAdopt, keys.topologyGradeByImpact, keys.pfcReversed, keys.rdmaMemory),
            SettingGroup("BGP", keys.bgpStart, keys.bgpPort, keys.bgpAddress),
            SettingGroup(
                "DDoS protection", keys.protect, keys.notify, keys.notifyTemplate, keys.notifyCA, keys.notifyCert,
                keys.notifyKey),
            SettingGroup(
                "Metrics and flows", keys.define, keys.dataDir, keys.executors, keys.shards, keys.metricsTimeoutMin,
                keys.metricsTimeoutMax, keys.eventsMemory, keys.eventsMax, keys.flowsMemory, keys.flowsMax,
                keys.definitionsMax, keys.agentsMax,
                keys.memoryMax,
                keys.geoCountry, keys.geoAsn, keys.ouiNames, keys.dnsServers,
                families: [keys.metricsAlias]),
            SettingGroup(
                "Cluster", keys.coordinator, keys.clusterName, keys.clusterAdopt,
                keys.workerQueue, keys.clusterPort, keys.clusterHostname,
                keys.clusterAddress,
                keys.clusterTLSCert,
                keys.clusterTLSKey, keys.clusterTLSCA, keys.name, keys.nodeMachine, keys.nodeZone, keys.store,
                keys.exportDefinitions, keys.replicas, keys.minWorkers,
                keys.freezeMax, keys.shutdownDelay),
            SettingGroup("Prometheus", keys.prometheusMetricPrefix, keys.prometheusType),
            SettingGroup("Diagnostics", keys.agent, keys.server, keys.nodePort),
            SettingGroup("DNS records", keys.collectors, keys.domain, keys.ttl),
            SettingGroup("Output", keys.target, keys.write, keys.duration),
            SettingGroup("Sampling", keys.rate, keys.polling),
            SettingGroup(
                "Simulated fabric", keys.pods, keys.leaves, keys.spines, keys.hosts, keys.elephants, keys.mice,
                keys.drops,
                keys.seed,
                keys.attack, keys.fault, keys.lag, keys.optics, keys.roce, keys.overlay),
            GPUSimulationKeys.shared.group,
            SettingGroup(
                "General", keys.logLevel, keys.logFormat, keys.config, keys.check, keys.dump, keys.help, keys.version),
        ]
    }
}
