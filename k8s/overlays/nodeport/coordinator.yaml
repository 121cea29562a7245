# The Setup page offers a node's address and the NodePort.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: weir-coordinator
  namespace: weir
spec:
  template:
    spec:
      containers:
        - name: weir
          env:
            - name: WEIR_SFLOW_EXTERNAL_ADDRESS
              valueFrom: { fieldRef: { fieldPath: status.hostIP } }
            - { name: WEIR_SFLOW_EXTERNAL_PORT, value: "30343" }
