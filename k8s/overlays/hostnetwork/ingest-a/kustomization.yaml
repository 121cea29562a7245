# One of the two ingest pods of a node. It is replaced node by node, while the other one receives. The rollout stops at the
# first node whose new pod does not join.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
nameSuffix: -a
resources:
  - ../ingest
labels:
  - pairs: { weir/set: a }
    includeSelectors: true
patches:
  - target: { kind: DaemonSet }
    patch: |
      apiVersion: apps/v1
      kind: DaemonSet
      metadata: { name: weir-ingest }
      spec:
        updateStrategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 1 } }
        template:
          spec:
            containers:
              - name: weir
                env:
                  - { name: CLUSTER_PORT, value: "7344" }
                # Whether the process answers at all: a restart helps against nothing else.
                livenessProbe:
                  httpGet: { path: /healthz, port: 7344 }
                  periodSeconds: 10
                  timeoutSeconds: 5
                  failureThreshold: 6
                readinessProbe:
                  httpGet: { path: /readyz, port: 7344 }
                  periodSeconds: 2
                  failureThreshold: 2
