apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: weir-data
  labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: server }
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 12Gi }
