# Who may connect: anybody to the sFlow port and to the REST API, only Weir's own pods to the cluster ports.
# Kubelet's probes come from a pod's own node, which network plugins let through.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: weir-coordinator
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: coordinator }
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { port: http }
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: weir }
      ports:
        - { port: cluster }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: weir-worker
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: worker }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: weir }
      ports:
        - { port: cluster }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: weir-ingest
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: ingest }
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { port: 6343, protocol: UDP }
