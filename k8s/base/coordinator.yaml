# Coordinators answer REST queries; one of them leads, the others pass on what only the leader may do. All state is in the API
# server, so they are a Deployment. Both need few resources: merging is cheap, workers do the work.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: weir-coordinator
  labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: coordinator }
spec:
  replicas: 2
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  selector:
    matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: coordinator }
  template:
    metadata:
      labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: coordinator }
    spec:
      serviceAccountName: weir-coordinator
      automountServiceAccountToken: true
      terminationGracePeriodSeconds: 20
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
            matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: coordinator }
          # The pods that a rollout is about to replace do not count.
          matchLabelKeys: [pod-template-hash]
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: coordinator }
      containers:
        - name: weir
          image: weir
          imagePullPolicy: IfNotPresent
          args:
            - coordinator
            - --store=kubernetes
            - --name=$(POD_NAME)
            - --cluster-address=$(POD_IP)
            - --cluster-port=7343
            - --http-port=8008
            - --min-workers=2
            - --prometheus-type
            # A terminating pod gets requests until every node has updated the service.
            - --shutdown-delay=5
            - --data-dir=/dev/null
            - --credentials-kubernetes=weir-credentials
            # Copied from the API, because a mounted Secret stays empty until the kubelet refreshes it.
            - --cluster-secret-kubernetes=weir-cluster
            - --cluster-secret-file=/run/weir/secret
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: WEIR_NODE_MACHINE
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
          ports:
            - { name: http, containerPort: 8008 }
            - { name: cluster, containerPort: 7343 }
          # Whether the process answers at all: a restart helps against nothing else.
          livenessProbe:
            httpGet: { path: /healthz, port: cluster }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Whether it knows who has which shard. Before any worker has joined no coordinator is ready.
          readinessProbe:
            httpGet: { path: /readyz, port: cluster }
            periodSeconds: 2
            failureThreshold: 2
          resources:
            requests: { cpu: 250m, memory: 128Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: cluster-secret-mirror, mountPath: /run/weir }
      volumes:
        - { name: cluster-secret-mirror, emptyDir: { medium: Memory, sizeLimit: 1Mi } }
---
# People, scripts and Prometheus ask here.
apiVersion: v1
kind: Service
metadata:
  name: weir
  labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: coordinator }
spec:
  selector: { app.kubernetes.io/name: weir, app.kubernetes.io/component: coordinator }
  ports:
    - { name: http, port: 8008, targetPort: http }
---
# Workers and ingest nodes join here; whichever coordinator answers tells them who leads.
apiVersion: v1
kind: Service
metadata:
  name: weir-coordinator
  labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: coordinator }
spec:
  # Coordinators get ready when workers have joined, and workers join through this service: it cannot wait for readiness.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: weir, app.kubernetes.io/component: coordinator }
  ports:
    - { name: cluster, port: 7343, targetPort: cluster }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: weir-coordinator
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: coordinator }
