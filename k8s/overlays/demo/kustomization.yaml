# The cluster with a simulated fabric that sends to it: something to look at without any switch.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: weir
resources:
  - ../../base
  - simulator.yaml
images:
  - name: weir
    newTag: "0.8"
