# Ingest nodes receive sFlow and pass each datagram on to the workers that own its agent's shard. They keep nothing: any of them
# may get any datagram.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: weir-ingest
  labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: ingest }
spec:
  replicas: 2
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  selector:
    matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: ingest }
  template:
    metadata:
      labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: ingest }
    spec:
      serviceAccountName: weir-member
      automountServiceAccountToken: false
      # WEIR_SHUTDOWN_DELAY, and 15 s to deliver the last datagrams and leave the cluster.
      terminationGracePeriodSeconds: 30
      # Without this every Service's address comes as WEIR_…, and weir refuses settings that it does not know.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 6343
        runAsGroup: 6343
        fsGroup: 6343
        seccompProfile:
          type: RuntimeDefault
      # Different nodes and zones, where there is room. Zones are not a second constraint, because the scheduler does not spread
      # at all over nodes that lack the label of any constraint.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: ingest }
          # The pods that a rollout is about to replace do not count.
          matchLabelKeys: [pod-template-hash]
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: ingest }
      containers:
        - name: weir
          image: weir
          imagePullPolicy: IfNotPresent
          args:
            - ingest
            - --coordinator=weir-coordinator:7343
            - --name=$(POD_NAME)
            - --cluster-port=7343
            - --sflow-port=6343
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: WEIR_NODE_MACHINE
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - { name: WEIR_CLUSTER_SECRET_FILE, value: /etc/weir/cluster/secret }
            # A terminating pod receives datagrams until its readiness probe has failed and kube-proxy has moved its flows.
            - { name: WEIR_SHUTDOWN_DELAY, value: "15" }
          ports:
            - { name: sflow, containerPort: 6343, protocol: UDP }
            - { name: cluster, containerPort: 7343 }
          # Whether the process answers at all: a restart helps against nothing else.
          livenessProbe:
            httpGet: { path: /healthz, port: cluster }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Whether it has joined, and is neither refused nor stopping.
          readinessProbe:
            httpGet: { path: /readyz, port: cluster }
            periodSeconds: 2
            failureThreshold: 2
          resources:
            requests: { cpu: 250m, memory: 128Mi }
            limits: { memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: cluster-secret, mountPath: /etc/weir/cluster, readOnly: true }
      volumes:
        # With `items`, the kubelet starts the pod only once a coordinator has generated the secret.
        - name: cluster-secret
          secret:
            secretName: weir-cluster
            items: [{ key: secret, path: secret }]
---
# For agents inside of the cluster; overlays open it to those outside.
apiVersion: v1
kind: Service
metadata:
  name: weir-sflow
  labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: ingest }
spec:
  selector: { app.kubernetes.io/name: weir, app.kubernetes.io/component: ingest }
  ports:
    - { name: sflow, port: 6343, targetPort: 6343, protocol: UDP }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: weir-ingest
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: ingest }
