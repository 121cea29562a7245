# The open source host agent hsflowd (sflow.net) on every node, so that nodes report their load, their pods, their interfaces
# and samples of their traffic. Applied beside one of the other overlays, in a namespace of its own, because it must
# see the nodes' networks.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: weir-agents
resources:
  - agents.yaml
configMapGenerator:
  - name: hsflowd
    files:
      - hsflowd.conf
      - start.sh
images:
  # Its authors' image; yours may be a mirror of it.
  - name: sflow/host-sflow
    newTag: latest
