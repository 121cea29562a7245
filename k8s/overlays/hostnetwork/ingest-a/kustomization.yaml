# One of the two ingest pods of a node. Replaced node by node as soon as the set changes.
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
                livenessProbe: { httpGet: { port: 7344 } }
                readinessProbe: { httpGet: { port: 7344 } }
