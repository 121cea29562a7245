# A persistent volume for each worker's history, so that restarts and rolling upgrades leave no gap. Kubernetes cannot add volume
# claims to an existing StatefulSet: see "Add volumes to a running installation" in k8s/README.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: StatefulSet, name: weir-worker }
    patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: { name: weir-worker }
      spec:
        template:
          spec:
            # The history is written to disk after the shards are handed over.
            terminationGracePeriodSeconds: 60
            securityContext:
              # Otherwise every mount makes the files accessible to the group.
              fsGroupChangePolicy: OnRootMismatch
            containers:
              - name: weir
                env:
                  - { name: WEIR_DATA_DIR, value: /data }
                  # In a pod, the history is persisted only with an explicit limit. It must be below the size of the volume.
                  - { name: WEIR_HISTORY_DISK_MAX, value: 10G }
                # The history is opened before the port, which can take long on a slow volume.
                startupProbe:
                  httpGet: { path: /healthz, port: cluster }
                  periodSeconds: 2
                  failureThreshold: 150
                volumeMounts:
                  - { name: data, mountPath: /data }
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
