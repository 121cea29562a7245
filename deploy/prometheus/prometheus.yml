# What Prometheus scrapes of Weir. `localhost:8008` is a single server or a coordinator; on Kubernetes it is the service
# weir.weir.svc:8008. One address is enough for a cluster: any coordinator answers for all of it.
#
# Every job asks for what it names and no more: each path bounds the answer. An agent that has fallen silent leaves the answers,
# and so its series end.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - rules.yml

scrape_configs:
  # Interfaces: one series for each metric and each port of each switch.
  - job_name: weir-interfaces
    # How all jobs connect. weir.token is a copy of the file read-token in Weir's data directory; for a demo, delete that line.
    # Between machines, use https here and in the URL of http_sd_configs, and uncomment `tls_config`: weir-ca.pem is a copy of
    # tls/certificate.pem in that directory, or your own CA.
    <<: &connection
      scheme: http
      <<: &credentials
        follow_redirects: false
        authorization: { type: Bearer, credentials_file: /etc/prometheus/weir.token }
        # tls_config: { ca_file: /etc/prometheus/weir-ca.pem }
    metrics_path: /prometheus/metrics/ALL/ifinoctets,ifoutoctets,ifinutilization,ifoututilization,ifinerrors,ifouterrors,ifindiscards,ifoutdiscards,ifspeed/txt
    params:
      # Physical ports only, as far as agents tell.
      iftype: [ethernetCsmacd]
    # One target, or several with a part of the agents each where there are many.
    http_sd_configs:
      - url: http://localhost:8008/prometheus/sd
        <<: *credentials

  # Hosts and switches: load, processors, memory.
  - job_name: weir-hosts
    <<: *connection
    scrape_interval: 30s
    metrics_path: /prometheus/metrics/ALL/load_one,cpu_utilization,mem_utilization,disk_utilization,uptime/txt
    static_configs:
      - targets: ["localhost:8008"]

  # Traffic into and out of the fabric. Summing over the edge ports counts each packet once; it needs a topology.
  - job_name: weir-edge
    <<: *connection
    metrics_path: /app/prometheus/scripts/export.js/statistics/edge/EDGE/sum:ifinoctets,sum:ifoutoctets/txt
    params:
      iftype: [ethernetCsmacd]
    static_configs:
      - targets: ["localhost:8008"]

  # Flows. A scrape defines its flow: the first returns nothing yet, and five minutes without one remove it. `n` bounds the flows
  # per port and `maxFlows` the series of a scrape; the series of a day are as many as there were different large flows.
  # Keep "n" quoted: Helm and Kubernetes read a bare n as false.
  - job_name: weir-flows-pairs
    # Two targets share each definition. weir_flow_* is a flow's rate at its busiest port, which is a lower bound. weir_edge_* is
    # its sum over the edge ports, which needs a topology.
    <<: &flows
      <<: *connection
      metrics_path: /app/prometheus/scripts/export.js/flows/ALL/txt
      static_configs:
        - targets: ["localhost:8008"]
        - targets: ["localhost:8008"]
          labels: { aggregation: edge, __param_aggMode: edge }
      relabel_configs:
        - source_labels: [aggregation, __param_metric]
          regex: edge;weir_flow_(.+)
          target_label: __param_metric
          replacement: weir_edge_$1
    params:
      metric: [weir_flow_pair_bits]
      key: ["or:ipsource:ip6source,or:ipdestination:ip6destination"]
      label: ["src,dst"]
      value: [bytes]
      scale: ["8"]
      "n": ["20"]
      maxFlows: ["20"]
      minValue: ["1000"]
  - job_name: weir-flows-sources
    <<: *flows
    params:
      metric: [weir_flow_source_bits]
      key: ["or:ipsource:ip6source"]
      label: ["src"]
      value: [bytes]
      scale: ["8"]
      "n": ["20"]
      maxFlows: ["20"]
  - job_name: weir-flows-protocols
    <<: *flows
    params:
      metric: [weir_flow_protocol_bits]
      key: ["stack"]
      label: ["stack"]
      value: [bytes]
      scale: ["8"]
      "n": ["20"]
      maxFlows: ["20"]
  - job_name: weir-flows-networks
    <<: *flows
    params:
      metric: [weir_flow_network_bits]
      key: ["or:[mask:ipsource:24]:[mask:ip6source:48],or:[mask:ipdestination:24]:[mask:ip6destination:48]"]
      label: ["src,dst"]
      value: [bytes]
      scale: ["8"]
      "n": ["50"]
      maxFlows: ["50"]
  - job_name: weir-flows-source-networks
    <<: *flows
    params:
      metric: [weir_flow_source_network_bits]
      key: ["or:[mask:ipsource:24]:[mask:ip6source:48]"]
      label: ["src"]
      value: [bytes]
      scale: ["8"]
      "n": ["50"]
      maxFlows: ["50"]

  # Countries and autonomous systems: empty unless the server has the databases (geo.country, geo.asn).
  - job_name: weir-flows-countries
    <<: *flows
    params:
      metric: [weir_flow_country_bits]
      key: ["country:[or:ipsource:ip6source],country:[or:ipdestination:ip6destination]"]
      label: ["src,dst"]
      value: [bytes]
      scale: ["8"]
      "n": ["20"]
      maxFlows: ["20"]
  - job_name: weir-flows-source-countries
    <<: *flows
    params:
      metric: [weir_flow_source_country_bits]
      key: ["country:[or:ipsource:ip6source]"]
      label: ["src"]
      value: [bytes]
      scale: ["8"]
      "n": ["20"]
      maxFlows: ["20"]
  - job_name: weir-flows-systems
    <<: *flows
    params:
      metric: [weir_flow_as_bits]
      key: ["asn:[or:ipsource:ip6source]"]
      label: ["src"]
      value: [bytes]
      scale: ["8"]
      "n": ["20"]
      maxFlows: ["20"]

  # Drop notifications, without those of hosts. Only one switch reports each drop, so these are summed over all ports.
  - job_name: weir-flows-drops
    <<: *connection
    metrics_path: /app/prometheus/scripts/export.js/flows/ALL/txt
    params:
      metric: [weir_flow_dropped_frames]
      key: ["reason"]
      label: ["reason"]
      value: [frames]
      dropped: ["true"]
      filter: ["ishostdrop=false&label:agent:tier!=host"]
    static_configs:
      - targets: ["localhost:8008"]

  # The server itself.
  - job_name: weir-analyzer
    <<: *connection
    metrics_path: /prometheus/analyzer/txt
    static_configs:
      - targets: ["localhost:8008"]

  # Sessions with routers: each coordinator has its own, so scrape all of them here.
  - job_name: weir-bgp
    <<: *connection
    metrics_path: /prometheus/bgp/txt
    static_configs:
      - targets: ["localhost:8008"]

  # Attacks, and what is done against them.
  - job_name: weir-protection
    <<: *connection
    metrics_path: /prometheus/protection/txt
    static_configs:
      - targets: ["localhost:8008"]

  # Fabric problems.
  - job_name: weir-fabric
    <<: *connection
    metrics_path: /prometheus/fabric/txt
    static_configs:
      - targets: ["localhost:8008"]

  # GPU jobs: up to 11 series for each.
  - job_name: weir-jobs
    <<: *connection
    metrics_path: /prometheus/jobs/txt
    static_configs:
      - targets: ["localhost:8008"]

  # The cluster. A single server has no such path: there this job fails, which the dashboards and rules ignore.
  - job_name: weir-cluster
    <<: *connection
    metrics_path: /prometheus/cluster/txt
    static_configs:
      - targets: ["localhost:8008"]
