# sFlow at UDP port 30343 of every node.
#
# What was measured with it, and overlays/hostnetwork has not:
# - An agent that was sending before the pods existed can stay unheard for as long as it sends: the kernel's connection
#   tracking remembers that its "connection" led nowhere, and every datagram renews the memory. See "An agent is missing on Kubernetes" in
#   deploy/docs/troubleshooting.md.
# - Scaling out moves no agent that sends already: each keeps the pod that it was first given. Weir does not need balance here,
#   for an ingest pod passes on whatever it gets; but a new pod stands idle until agents come or go.
# - When an ingest pod is killed, its agents are unheard for about 8 s: until the endpoint is gone and kube-proxy has removed the
#   tracked connections.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
patches:
  - path: sflow-service.yaml
  - path: coordinator.yaml
