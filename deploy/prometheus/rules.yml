# Recording rules and alerts. Numbers in `for` and thresholds are ones to begin with.
groups:
  - name: weir-recorded
    rules:
      # 1 while results cover the whole fabric. 0 while Weir does not respond, or agents are missing because their shards have no
      # worker or have just lost their state. Alerts on sums must wait for this: a sum over half of the fabric looks like an outage.
      - record: weir:complete
        expr: >-
          min by (instance) (
            (sflow_cluster_shards_missing + sflow_cluster_shards_warming == bool 0) or (sflow_cluster_shards_missing == bool 0)
            or on (instance) (1 - sflow_fabric_partial) or up{job="weir-analyzer"})
      # Counts a packet at every hop, so compare it only with its own past. The fabric's traffic is sflow_sum_ifinoctets{group="edge"}.
      - record: weir:fabric_in_bits:sum
        expr: 8 * sum(sflow_ifinoctets) and on () (min(weir:complete) == 1)
      # 0 if the leader knows of none, and absent without a leader.
      - record: weir:ingest_nodes:count
        expr: >-
          count by (instance) (sflow_cluster_member_up{role="ingest"})
          or 0 * count by (instance) (sflow_cluster_leader_info)

  - name: weir-health
    rules:
      - alert: WeirDown
        # A target that service discovery has removed has no `up` at all.
        expr: up{job="weir-analyzer"} == 0 or absent(up{job="weir-analyzer"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Weir is unreachable{{ with $labels.instance }} at {{ . }}{{ else }}: it has no target{{ end }}"
      - alert: WeirScrapeFailing
        # Only jobs that have worked, because some do not apply to every installation.
        expr: >-
          (
            (up{job=~"weir-.+", job!="weir-analyzer"} == 0 and max_over_time(up{job=~"weir-.+"}[1d]) == 1)
            or (max by (job) (max_over_time(up{job=~"weir-.+"}[1d])) == 1 unless on (job) up{job=~"weir-.+"})
          )
          and on () up{job="weir-analyzer"} == 1
          unless on (instance) up{job="weir-analyzer"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The job {{ $labels.job }} fails or has no target: alerts on its metrics cannot fire"
      - alert: WeirReceivesNothing
        # Received datagrams include those that are not allowed or cannot be decoded.
        expr: >-
          rate(sflow_analyzer_received_datagrams[5m]) == 0
          or sum without (stage, what) (
            rate(sflow_analyzer_stage_counts_total{stage="shards", what="accepted"}[5m])) == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "No sFlow accepted at {{ $labels.instance }}: check agents, allow lists, firewalls, and on Kubernetes connection tracking"
      - alert: WeirDropsDatagrams
        expr: rate(sflow_analyzer_discarded_datagrams[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The kernel drops {{ $value | humanize }} datagrams/s: raise net.core.rmem_max or sflow.sockets"
      - alert: WeirNotificationsFailing
        # A page counts as failed only a day after its incident. Until then it is queued, and retried about once per
        # minute. The window for retries is shorter than `for`, so that a single retry does not alert.
        expr: >-
          sflow_notifications_queued > 0
          or increase(sflow_notifications_retries_total[3m]) > 0
          or increase(sflow_notifications_failed_total[15m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Notifications to {{ $labels.destination }} were not delivered: see lastError in /alerts/json"
      - alert: WeirWorkloadSourceDown
        expr: sflow_workload_source_up == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Workload names from {{ $labels.source }} are not updated: the incident in Weir has the error"
      - alert: WeirHistoryStorageFailing
        expr: sflow_history_storage_up == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The history's storage ({{ $labels.storage }}) is failing or nearly full: the incident in Weir says what to do"
      - alert: WeirDefinitionsDamaged
        expr: sflow_definitions_damaged > 0
        labels: { severity: critical }
        annotations:
          summary: "Definitions in {{ $labels.source }} were not loaded, so alerts may be missing: restore them, then remove the damaged copy"
      - alert: WeirCopyNotPromoted
        expr: sflow_analyzer_unpromoted > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Weir is a restored or adopted copy and sends nothing: unless this is a drill, run weir promote"
      - alert: WeirDestinationMissing
        expr: sflow_notifications_destination_missing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Thresholds notify {{ $labels.destination }}, which is not defined: define it, or remove it from their notify"
      - alert: WeirAgentsGone
        # Compared only while both moments are complete.
        expr: sflow_analyzer_agents < 0.9 * (sflow_analyzer_agents offset 15m) and on (instance) (min_over_time(weir:complete[20m]) == 1)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} agents are reporting, 10 % fewer than 15 minutes ago"
      - alert: WeirEventsLost
        expr: increase(sflow_analyzer_events_lost[15m]) > 0 or increase(sflow_analyzer_flows_lost[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Events or flow records were lost: check for failed nodes, and for definitions that match too much"

  - name: weir-cluster
    rules:
      - alert: WeirIncomplete
        expr: sflow_cluster_shards_missing > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} shards have no worker: results are partial"
      - alert: WeirUnreplicated
        expr: sflow_cluster_shards_unreplicated > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} shards have no complete replica: another worker failure loses them"
      - alert: WeirFrozen
        expr: sflow_cluster_frozen == 1
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: "Many workers failed at once: the shard map is frozen until they return or freeze.max expires"
      - alert: WeirMemberSilent
        expr: sflow_cluster_member_silence_seconds > 10
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.role }} {{ $labels.name }} has sent no heartbeat for {{ $value | humanizeDuration }}"
      - alert: WeirIngestNodeGone
        # The leader forgets a silent ingest node within seconds, too soon for WeirMemberSilent. Nodes are counted,
        # because a replaced pod has a new name; the minimum ignores the additional pods of a rolling upgrade.
        expr: min_over_time(weir:ingest_nodes:count[10m] offset 15m) - weir:ingest_nodes:count > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} fewer ingest node(s) than 15 minutes ago: sFlow that is still sent to them is lost"
      - alert: WeirMemberBehind
        expr: sflow_cluster_member_lag_seconds > 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The queue of {{ $labels.role }} {{ $labels.name }} lags by {{ $value | humanizeDuration }}: a worker is overloaded"
      - alert: WeirWrongClock
        expr: abs(sflow_cluster_member_clock_ahead_seconds) > 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The clock of ingest node {{ $labels.name }} is {{ $value | humanizeDuration }} from the leader's: ages and rates of its agents are wrong"
      - alert: WeirMemberDrops
        expr: rate(sflow_cluster_member_dropped_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.role }} {{ $labels.name }} drops {{ $value | humanize }} datagrams/s"
      - alert: WeirStoreAlmostFull
        # Below the reserve, only mitigations and deletions are stored.
        expr: sflow_cluster_store_free_bytes < 2 * sflow_cluster_store_reserved_bytes
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The cluster store has {{ $value | humanize1024 }}B free: delete definitions, or compact or enlarge the store"
      - alert: WeirDefinitionsNearLimit
        expr: sflow_cluster_definitions_bytes / sflow_cluster_definitions_limit_bytes > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Definitions use {{ $value | humanizePercentage }} of the size that a cluster supports"
      - alert: WeirStoreMaintenanceFailing
        expr: sflow_cluster_store_maintenance_failing == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The leader cannot delete unused data from the cluster store: see its log, and check its permissions"
      - alert: WeirNoStandbyCoordinator
        # A coordinator that stops in an orderly way, as in a rolling update or a scale-in, is never gone.
        expr: >-
          sflow_cluster_coordinators{state="gone"} > 0
          and ignoring (state) sflow_cluster_coordinators{state="up"} < 2
          and on (instance) sflow_cluster_leader_info
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} coordinator(s) failed, and the leader has no standby: its failure would be an outage"
      - alert: WeirNodeRefused
        expr: sflow_cluster_refused_nodes > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The cluster refuses {{ $value }} node(s), such as those of another cluster: run weir doctor"
      - alert: WeirNoLeader
        expr: up{job="weir-cluster"} == 1 unless on (instance) sflow_cluster_leader_info
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No coordinator is the leader: changes and event queries fail"

  - name: weir-bgp
    rules:
      - alert: WeirSessionDown
        expr: sflow_bgp_neighbor_up == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "No BGP session with {{ $labels.neighbor }} at {{ $labels.instance }}: see the Routing page"

  - name: weir-protection
    rules:
      - alert: WeirAttack
        expr: sum by (instance, kind) (sflow_protection_attacks) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} ongoing {{ $labels.kind }} attack(s): see the Protection page for targets and mitigations"
      - alert: WeirMitigationNotActive
        expr: sum by (instance) (sflow_protection_mitigations{state="failed"}) > 0
        labels: { severity: critical }
        annotations:
          summary: "The mitigation of {{ $value }} attack(s) has reached no router: the Protection page says why"
      - alert: WeirMitigationStale
        expr: sflow_protection_stale_mitigations > 0
        labels: { severity: warning }
        annotations:
          summary: "Routers may still apply {{ $value }} withdrawn mitigation(s): the Protection page says until when"
      - alert: WeirDetectionPartial
        expr: sflow_protection_partial > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "DDoS detection misses some shards, or is at its limit of attacks: see the Protection page"

  - name: fabric
    rules:
      - alert: InterfaceBusy
        expr: sflow_ifinutilization > 90 or sflow_ifoututilization > 90
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.host }} {{ $labels.ifname }} is at {{ $value | humanize }} %"
      - alert: InterfaceErrors
        expr: sflow_ifinerrors > 0 or sflow_ifouterrors > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.host }} {{ $labels.ifname }} has {{ $value | humanize }} errors/s"
      - alert: FabricTrafficHalved
        # Absent while incomplete: see weir:fabric_in_bits:sum.
        expr: 100 * weir:fabric_in_bits:sum / avg_over_time(weir:fabric_in_bits:sum[1h] offset 5m) < 50
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Traffic has fallen to {{ $value | printf `%.0f` }} % of the past hour's mean"
