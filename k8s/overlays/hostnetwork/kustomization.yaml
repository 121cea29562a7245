# sFlow at UDP port 6343 of every node, in the node's own network.
#
# On each node two ingest pods share the port (SO_REUSEPORT, setting sflow.port.shared), so that one receives while the other is
# replaced. No address translation and no connection tracking is involved: senders' addresses are kept, an agent that began to
# send too early is heard as soon as a pod listens, and a rolling restart loses nothing.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
  - ingest-a
  - ingest-b
patches:
  - path: namespace.yaml
  # The base's ingest pods would only be in the way; the service stays, for agents inside of the cluster.
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: weir-ingest, namespace: weir }
      $patch: delete
  - patch: |
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: { name: weir-ingest, namespace: weir }
      $patch: delete
  # Policies do not apply to pods in the node's network.
  - patch: |
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata: { name: weir-ingest, namespace: weir }
      $patch: delete
  # Ingest pods have their nodes' addresses, which with Cilium no ipBlock matches. So this rule has no `from`, and the cluster
  # secret protects the port. To narrow it, read "Network policies" in k8s/README.md.
  - target: { kind: NetworkPolicy, name: weir-(coordinator|worker) }
    patch: |
      - op: add
        path: /spec/ingress/-
        value:
          ports:
            - { port: cluster }
images:
  - name: weir
    newTag: "0.8"
