apiVersion: apps/v1
kind: Deployment
metadata:
  name: weir
  labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: server }
spec:
  replicas: 1
  # Two at a time would each have half of the agents.
  strategy:
    type: Recreate
  selector:
    matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: server }
  template:
    metadata:
      labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: server }
    spec:
      serviceAccountName: weir-server
      automountServiceAccountToken: true
      # The history is written to disk at shutdown.
      terminationGracePeriodSeconds: 60
      # Without this every Service's address comes as WEIR_…, and weir refuses settings that it does not know.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 6343
        runAsGroup: 6343
        fsGroup: 6343
        # Otherwise every mount makes the files accessible to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: weir
          image: weir
          imagePullPolicy: IfNotPresent
          args:
            - serve
            - --sflow-port=6343
            - --http-port=8008
            - --data-dir=/data
            - --prometheus-type
            - --credentials-kubernetes=weir-credentials
          env:
            # It must be below the size of the volume.
            - { name: WEIR_HISTORY_DISK_MAX, value: 10G }
            # The Health page offers the node's address and the NodePort.
            - name: WEIR_SFLOW_EXTERNAL_ADDRESS
              valueFrom: { fieldRef: { fieldPath: status.hostIP } }
            - { name: WEIR_SFLOW_EXTERNAL_PORT, value: "30343" }
          ports:
            - { name: sflow, containerPort: 6343, protocol: UDP }
            - { name: http, containerPort: 8008 }
          # The history is opened before the port, which can take long on a slow volume.
          startupProbe:
            httpGet: { path: /version, port: http, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: { path: /version, port: http, scheme: HTTPS }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /version, port: http, scheme: HTTPS }
            periodSeconds: 2
          resources:
            requests: { cpu: 250m, memory: 128Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: data, mountPath: /data }
      volumes:
        - name: data
          persistentVolumeClaim: { claimName: weir-data }
---
apiVersion: v1
kind: Service
metadata:
  name: weir
  labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: server }
spec:
  selector: { app.kubernetes.io/name: weir, app.kubernetes.io/component: server }
  ports:
    - { name: http, port: 8008, targetPort: http }
---
apiVersion: v1
kind: Service
metadata:
  name: weir-sflow
  labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: server }
spec:
  type: NodePort
  ipFamilyPolicy: PreferDualStack
  selector: { app.kubernetes.io/name: weir, app.kubernetes.io/component: server }
  ports:
    - { name: sflow, port: 6343, targetPort: 6343, nodePort: 30343, protocol: UDP }
