# The server stores admin-password and read-token here. It has no `data`, so that applying this file again retains them.
apiVersion: v1
kind: Secret
metadata:
  name: weir-credentials
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: weir-server
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: weir-server
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [weir-credentials]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: weir-server
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: weir-server
subjects:
  - kind: ServiceAccount
    name: weir-server
