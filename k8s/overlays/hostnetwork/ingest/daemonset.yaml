# What both ingest pods of a node have in common; ../ingest-a and ../ingest-b give them their names, cluster ports and probes.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: weir-ingest
  namespace: weir
  labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: ingest }
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: ingest }
  template:
    metadata:
      labels: { app.kubernetes.io/name: weir, app.kubernetes.io/component: ingest }
    spec:
      serviceAccountName: weir-member
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 20
      hostNetwork: true
      # In the node's network the names of services are found only so.
      dnsPolicy: ClusterFirstWithHostNet
      # Without this every Service's address comes as WEIR_…, and weir refuses settings that it does not know.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        # Sockets share a port only if they are of one user: the same in both sets.
        runAsUser: 6343
        runAsGroup: 6343
        fsGroup: 6343
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: weir
          image: weir
          imagePullPolicy: IfNotPresent
          # No `ports`: declared, they would count as ports of the node, and the scheduler would let only one pod have 6343.
          args:
            - ingest
            - --coordinator=weir-coordinator:7343
            - --name=$(POD_NAME)
            - --cluster-port=$(CLUSTER_PORT)
            - --sflow-port=6343
            - --sflow-port-shared
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: WEIR_NODE_MACHINE
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - { name: WEIR_CLUSTER_SECRET_FILE, value: /etc/weir/cluster/secret }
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
