# Workers have the shards in memory, and their history on a volume. A StatefulSet, because a worker that comes back under its name
# gets its shards again, and because scaling in takes the youngest: it hands its shards over before it ends.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: weir-worker
  labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: worker }
spec:
  # How many: the autoscaler's business below. A number here would be put back by every `kubectl apply`.
  serviceName: weir-worker
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: worker }
  template:
    metadata:
      labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: worker }
    spec:
      serviceAccountName: weir-member
      automountServiceAccountToken: false
      # Handing shards over takes 20 s at most; then the history is written to disk.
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
      # Different nodes and zones, where there is room. Zones are not a second constraint, because the scheduler does not spread
      # at all over nodes that lack the label of any constraint.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: worker }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: worker }
      containers:
        - name: weir
          image: weir
          imagePullPolicy: IfNotPresent
          args:
            - worker
            - --coordinator=weir-coordinator:7343
            - --name=$(POD_NAME)
            - --cluster-port=7343
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: WEIR_NODE_MACHINE
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            # Kubernetes copies this label from the node since 1.35. Without it, the worker has no zone.
            - name: WEIR_NODE_ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            - { name: WEIR_CLUSTER_SECRET_FILE, value: /etc/weir/cluster/secret }
            - { name: WEIR_DATA_DIR, value: /data }
            # It must be below the size of the volume.
            - { name: WEIR_HISTORY_DISK_MAX, value: 10G }
            # Threads that own shards: as many as processors are asked for, not as many as the machine has.
            - name: WEIR_EXECUTORS
              # The API server stores a missing divisor as 0, which Argo CD reports as drift.
              valueFrom: { resourceFieldRef: { resource: requests.cpu, divisor: "1" } }
          ports:
            - { name: cluster, containerPort: 7343 }
          # The history is opened before the port, which can take long on a slow volume.
          startupProbe:
            httpGet: { path: /healthz, port: cluster }
            periodSeconds: 2
            failureThreshold: 150
          # Whether the process answers at all: a restart helps against nothing else.
          livenessProbe:
            httpGet: { path: /healthz, port: cluster }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Whether the handovers after its start have finished, so that a rolling update or an eviction may stop the next worker.
          readinessProbe:
            httpGet: { path: /readyz, port: cluster }
            periodSeconds: 2
            failureThreshold: 2
          resources:
            requests: { cpu: "1", memory: 512Mi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: cluster-secret, mountPath: /etc/weir/cluster, readOnly: true }
      volumes:
        # With `items`, the kubelet starts the pod only once a coordinator has generated the secret.
        - name: cluster-secret
          secret:
            secretName: weir-cluster
            items: [{ key: secret, path: secret }]
  volumeClaimTemplates:
    # The API server adds apiVersion and kind, which Argo CD would report as drift.
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 12Gi }
---
# Gives the pods their names; nobody connects through it.
apiVersion: v1
kind: Service
metadata:
  name: weir-worker
  labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: worker }
spec:
  clusterIP: None
  selector: { app.kubernetes.io/name: weir, app.kubernetes.io/component: worker }
  ports:
    - { name: cluster, port: 7343, targetPort: cluster }
---
# With two replicas of each shard, one worker at a time may go without any loss.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: weir-worker
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: worker }
---
# Without a metrics API it still keeps the lower bound, and leaves alone what `kubectl scale` sets between the bounds.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: weir-worker
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: StatefulSet, name: weir-worker }
  minReplicas: 2
  maxReplicas: 16
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: { type: Utilization, averageUtilization: 60 }
  behavior:
    # Each step moves shards: at most double in a minute.
    scaleUp:
      stabilizationWindowSeconds: 30
      policies:
        - { type: Percent, value: 100, periodSeconds: 60 }
    scaleDown:
      # History does not move with a shard, so removing workers loses it. If it is disabled, set this to Max.
      selectPolicy: Disabled
      stabilizationWindowSeconds: 600
      policies:
        - { type: Pods, value: 1, periodSeconds: 120 }
