# What coordinators may do with the API server: store the map and the definitions (ConfigMaps), elect a leader (Lease), and fill
# the Secrets of secrets.yaml. Workers and ingest nodes get no token at all.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: weir-coordinator
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: weir-coordinator
rules:
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [list, watch, create, update, delete]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [list, create, update]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [weir-credentials, weir-cluster, weir-weir-encryption-key]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: weir-coordinator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: weir-coordinator
subjects:
  - kind: ServiceAccount
    name: weir-coordinator
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: weir-member
automountServiceAccountToken: false
