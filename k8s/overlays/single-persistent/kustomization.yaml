# The single server with its definitions and its history on a persistent volume.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: weir
resources:
  - ../single
  - claim.yaml
patches:
  - target: { kind: Deployment, name: weir }
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: weir }
      spec:
        template:
          spec:
            # The history is written to disk at shutdown.
            terminationGracePeriodSeconds: 60
            securityContext:
              # Otherwise every mount makes the files accessible to the group.
              fsGroupChangePolicy: OnRootMismatch
            containers:
              - name: weir
                env:
                  # In a pod, the history is persisted only with an explicit limit. It must be below the size of the volume.
                  - { name: WEIR_HISTORY_DISK_MAX, value: 10G }
                # The history is opened before the port, which can take long on a slow volume.
                startupProbe:
                  httpGet: { path: /version, port: http }
                  periodSeconds: 2
                  failureThreshold: 150
            volumes:
              - name: data
                emptyDir: null
                persistentVolumeClaim: { claimName: weir-data }
