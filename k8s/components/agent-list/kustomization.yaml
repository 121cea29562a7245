# Accepts only the agents in the key `agents` of your ConfigMap weir-sflow. These are agent addresses, not source addresses, which a
# NodePort may rewrite.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: Deployment|DaemonSet
      labelSelector: app.kubernetes.io/name=weir,app.kubernetes.io/component in (ingest,server)
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: any }
      spec:
        template:
          spec:
            containers:
              - name: weir
                env:
                  - name: WEIR_SFLOW_ALLOW_AGENTS
                    valueFrom: { configMapKeyRef: { name: weir-sflow, key: agents } }
