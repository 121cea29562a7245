# One of the two ingest pods of a node. Kubernetes cannot order the rollouts of two DaemonSets, so this one is never down: its new
# pod starts beside the old one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
nameSuffix: -b
resources:
  - ../ingest
labels:
  - pairs: { weir/set: b }
    includeSelectors: true
patches:
  - target: { kind: DaemonSet }
    patch: |
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: { name: weir-ingest }
      spec:
        updateStrategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } }
        # Time for the new pod to join, or to crash.
        minReadySeconds: 10
        template:
          spec:
            containers:
              - name: weir
                env:
                  # Two pods cannot have the same port, so each takes a free one, which no probe can name.
                  - { name: CLUSTER_PORT, value: "0" }
                # This probes set a. If a new version cannot join, the node on which that set has stopped retains its old pod
                # of this set.
                startupProbe:
                  httpGet: { path: /readyz, port: 7344 }
                  # By then the rollout of set a has begun.
                  initialDelaySeconds: 10
                  periodSeconds: 2
                  # A day, because restarting this pod does not repair the other.
                  failureThreshold: 43200
