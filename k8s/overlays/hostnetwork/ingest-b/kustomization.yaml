# One of the two ingest pods of a node. Replaced only when its pods are deleted, so that it never restarts together with the other
# one: see "Rolling upgrade" in deploy/docs/kubernetes.md.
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
        updateStrategy: { type: OnDelete }
        template:
          spec:
            containers:
              - name: weir
                env:
                  - { name: CLUSTER_PORT, value: "7345" }
                livenessProbe: { httpGet: { port: 7345 } }
                readinessProbe: { httpGet: { port: 7345 } }
