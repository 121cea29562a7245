# overlays/hostnetwork, whose coordinators run applications: their image has them, and what scripts need. Make it by
# `bash deploy/image.sh --apps FOLDER`. Scripts run beside the leading coordinator; what they store is in a ConfigMap for each.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../hostnetwork
patches:
  - target: { kind: Deployment, name: weir-coordinator }
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/image
        value: weir-apps:0.8
      # Each script may have 512 MB (--apps-memory-max).
      - op: replace
        path: /spec/template/spec/containers/0/resources/limits/memory
        value: 2Gi
