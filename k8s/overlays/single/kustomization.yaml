# One process that does everything, for a laptop or a first look. sFlow at UDP port 30343 of the node.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: weir
resources:
  - ../../namespace
  - access.yaml
  - claim.yaml
  - server.yaml
images:
  - name: weir
    newTag: "0.8"
