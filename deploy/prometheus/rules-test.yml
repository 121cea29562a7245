# promtool test rules rules-test.yml: what must and must not raise an alert.
rule_files:
  - rules.yml
evaluation_interval: 1m

tests:
  - name: an attack is told at once
    interval: 1m
    input_series:
      - series: 'sflow_protection_attacks{instance="a", kind="ntp"}'
        values: 0x5 1x5
      - series: 'sflow_protection_attacks{instance="a", kind="dns"}'
        values: 0x10
    alert_rule_test:
      - eval_time: 4m
        alertname: WeirAttack
      - eval_time: 7m
        alertname: WeirAttack
        exp_alerts:
          - exp_labels: { severity: critical, instance: a, kind: ntp }
            exp_annotations:
              summary: "1 ongoing ntp attack(s): see the Protection page for targets and mitigations"

  - name: a mitigation that reaches no router raises an alert
    interval: 1m
    input_series:
      - series: 'sflow_protection_mitigations{instance="a", state="failed"}'
        values: 0x5 1x5
      - series: 'sflow_protection_mitigations{instance="a", state="active"}'
        values: 1x10
    alert_rule_test:
      - eval_time: 4m
        alertname: WeirMitigationNotActive
      - eval_time: 7m
        alertname: WeirMitigationNotActive
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: "The mitigation of 1 attack(s) has reached no router: the Protection page says why"

  - name: a fall of traffic that is real is told, and a part of the fabric that is missing is not a fall
    interval: 1m
    input_series:
      - series: 'up{job="weir-analyzer", instance="whole"}'
        values: 1x200
      - series: 'sflow_cluster_shards_missing{instance="whole"}'
        values: 0x200
      - series: 'sflow_ifinoctets{agent="10.0.0.1", datasource="1", instance="whole"}'
        values: 1000x100 200x100
    alert_rule_test:
      - eval_time: 90m
        alertname: FabricTrafficHalved
      - eval_time: 110m
        alertname: FabricTrafficHalved
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: "Traffic has fallen to 21 % of the past hour's mean"

  - name: incomplete
    interval: 1m
    input_series:
      - series: 'up{job="weir-analyzer", instance="part"}'
        values: 1x200
      - series: 'sflow_cluster_shards_missing{instance="part"}'
        values: 0x100 512x100
      - series: 'sflow_ifinoctets{agent="10.0.0.1", datasource="1", instance="part"}'
        values: 1000x100 200x100
      - series: 'sflow_analyzer_agents{instance="part"}'
        values: 100x100 50x100
    alert_rule_test:
      - eval_time: 110m
        alertname: FabricTrafficHalved
      - eval_time: 112m
        alertname: WeirAgentsGone
      - eval_time: 110m
        alertname: WeirIncomplete
        exp_alerts:
          - exp_labels: { severity: critical, instance: part }
            exp_annotations:
              summary: "512 shards have no worker: results are partial"

  - name: shards that lost their state are partial until they have warmed up
    interval: 1m
    input_series:
      - series: 'sflow_cluster_shards_missing{instance="one"}'
        values: 0x10
      - series: 'sflow_cluster_shards_warming{instance="one"}'
        values: 0 0 341 0x7
    promql_expr_test:
      - expr: weir:complete
        eval_time: 2m
        exp_samples: [{ labels: 'weir:complete{instance="one"}', value: 0 }]
      - expr: weir:complete
        eval_time: 3m
        exp_samples: [{ labels: 'weir:complete{instance="one"}', value: 1 }]

  - name: results are partial if Weir does not respond, or if only the fabric checks report missing shards
    interval: 1m
    input_series:
      - series: 'up{job="weir-analyzer", instance="leaderless"}'
        values: 0x5
      - series: 'sflow_cluster_shards_missing{job="weir-cluster", instance="leaderless"}'
        values: 0x5
      - series: 'up{job="weir-analyzer", instance="no-cluster-job"}'
        values: 1x5
      - series: 'sflow_fabric_partial{job="weir-fabric", instance="no-cluster-job"}'
        values: 1x5
    promql_expr_test:
      - expr: weir:complete
        eval_time: 2m
        exp_samples:
          - { labels: 'weir:complete{instance="leaderless"}', value: 0 }
          - { labels: 'weir:complete{instance="no-cluster-job"}', value: 0 }

  - name: a single server is complete without any cluster metrics
    interval: 1m
    input_series:
      - series: 'up{job="weir-analyzer", instance="one"}'
        values: 1x60
      - series: 'sflow_ifinoctets{agent="10.0.0.1", datasource="1", instance="one"}'
        values: 1000x60
      - series: 'sflow_analyzer_agents{instance="one"}'
        values: 100x30 50x30
    promql_expr_test:
      - expr: weir:complete
        eval_time: 10m
        exp_samples:
          - labels: 'weir:complete{instance="one"}'
            value: 1
      - expr: weir:fabric_in_bits:sum
        eval_time: 10m
        exp_samples:
          - labels: 'weir:fabric_in_bits:sum'
            value: 8000
    alert_rule_test:
      - eval_time: 42m
        alertname: WeirAgentsGone
        exp_alerts:
          - exp_labels: { severity: warning, instance: one }
            exp_annotations:
              summary: "50 agents are reporting, 10 % fewer than 15 minutes ago"

  - name: a cluster without a leader answers without naming one
    interval: 1m
    input_series:
      - series: 'up{job="weir-cluster", instance="one"}'
        values: 1x60
      - series: 'sflow_cluster_leader_info{name="coordinator-1", instance="one"}'
        values: 1x20 _x20 1x20
    alert_rule_test:
      - eval_time: 15m
        alertname: WeirNoLeader
      - eval_time: 35m
        alertname: WeirNoLeader
        exp_alerts:
          - exp_labels: { severity: critical, job: weir-cluster, instance: one }
            exp_annotations:
              summary: "No coordinator is the leader: changes and event queries fail"
      - eval_time: 50m
        alertname: WeirNoLeader

  - name: a store that fills up alerts before its reserve is reached
    interval: 1m
    input_series:
      - series: 'sflow_cluster_store_free_bytes{instance="one"}'
        values: 1073741824x10 419430400x20
      - series: 'sflow_cluster_store_reserved_bytes{instance="one"}'
        values: 268435456x30
    alert_rule_test:
      - eval_time: 10m
        alertname: WeirStoreAlmostFull
      - eval_time: 20m
        alertname: WeirStoreAlmostFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: one }
            exp_annotations:
              summary: "The cluster store has 400MiB free: delete definitions, or compact or enlarge the store"

  - name: a router that restarts is no alert, one that stays away is
    interval: 1m
    input_series:
      - series: 'sflow_bgp_neighbor_up{neighbor="edge1", instance="one"}'
        values: 1x10 0 1x20 0x20
      - series: 'sflow_bgp_neighbor_up{neighbor="edge2", instance="one"}'
        values: 1x60
    alert_rule_test:
      - eval_time: 12m
        alertname: WeirSessionDown
      - eval_time: 40m
        alertname: WeirSessionDown
        exp_alerts:
          - exp_labels: { severity: warning, neighbor: edge1, instance: one }
            exp_annotations:
              summary: "No BGP session with edge1 at one: see the Routing page"

  - name: no sFlow
    interval: 1m
    input_series:
      - series: 'sflow_analyzer_received_datagrams{instance="one"}'
        values: 0+600x20 12000x30
    alert_rule_test:
      - eval_time: 15m
        alertname: WeirReceivesNothing
      - eval_time: 40m
        alertname: WeirReceivesNothing
        exp_alerts:
          - exp_labels: { severity: critical, instance: one }
            exp_annotations:
              summary: "No sFlow accepted at one: check agents, allow lists, firewalls, and on Kubernetes connection tracking"

  - name: one retry is no alert, but a heartbeat that fails every minute is, and so is a message that was given up
    interval: 1m
    input_series:
      - series: 'sflow_notifications_retries_total{destination="once"}'
        values: 0x10 1x20
      - series: 'sflow_notifications_retries_total{destination="heartbeat"}'
        values: 0x10 1+1x20
      - series: 'sflow_notifications_failed_total{destination="given-up"}'
        values: 0x10 1x20
    promql_expr_test:
      - expr: max by (destination) (max_over_time(ALERTS{alertname="WeirNotificationsFailing", alertstate="firing"}[30m]))
        eval_time: 30m
        exp_samples:
          - { labels: '{destination="heartbeat"}', value: 1 }
          - { labels: '{destination="given-up"}', value: 1 }
    alert_rule_test:
      - eval_time: 5m
        alertname: WeirDown
        exp_alerts:
          - exp_labels: { severity: critical, job: weir-analyzer }
            exp_annotations:
              summary: "Weir is unreachable: it has no target"
