apiVersion: v1
kind: Namespace
metadata:
  name: weir-agents
  labels:
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: hsflowd
  labels: { app.kubernetes.io/name: hsflowd }
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: hsflowd }
  template:
    metadata:
      labels: { app.kubernetes.io/name: hsflowd }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      hostNetwork: true
      # A pod's traffic counters and interfaces are found through its processes.
      hostPID: true
      dnsPolicy: ClusterFirstWithHostNet
      # Control plane nodes have traffic, too.
      tolerations:
        - operator: Exists
      containers:
        - name: hsflowd
          image: sflow/host-sflow
          imagePullPolicy: IfNotPresent
          # With the configuration below instead of what the image's own start script writes.
          command: [/bin/sh, /etc/weir/start.sh]
          resources:
            requests: { cpu: 20m, memory: 64Mi }
            limits: { memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            # Packets of the node's interfaces, their settings and counters; SYS_ADMIN enters the network namespaces of pods.
            # Without the module k8s it becomes another user after the start.
            capabilities:
              drop: [ALL]
              add: [NET_RAW, NET_ADMIN, SYS_ADMIN, SYS_PTRACE, DAC_READ_SEARCH, SETUID, SETGID]
          volumeMounts:
            - { name: configuration, mountPath: /etc/weir, readOnly: true }
            - { name: containerd, mountPath: /run/containerd/containerd.sock, readOnly: true }
      volumes:
        - name: configuration
          configMap: { name: hsflowd }
        # Access to this socket is equivalent to root on the node. k3s and RKE2 have it at /run/k3s/containerd/containerd.sock.
        - name: containerd
          hostPath: { path: /run/containerd/containerd.sock, type: Socket }
