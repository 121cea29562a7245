# A cluster of Weir in the namespace "weir": two coordinators, workers, ingest nodes. Not meant to be applied alone, for
# nothing outside the cluster reaches its sFlow port: see ../overlays.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: weir
resources:
  - ../namespace
  - access.yaml
  - secrets.yaml
  - coordinator.yaml
  - worker.yaml
  - ingest.yaml
  - network-policy.yaml
images:
  # Where your nodes get the image from: newName and newTag are yours to change.
  - name: weir
    newTag: "0.8"
