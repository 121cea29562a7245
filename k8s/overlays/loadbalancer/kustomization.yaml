# overlays/nodeport with the console and the API behind a load balancer, at port 8008. The load balancer passes TLS through.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../nodeport
patches:
  - patch: |
      apiVersion: v1
      kind: Service
      metadata: { name: weir, namespace: weir }
      spec:
        type: LoadBalancer
        # Preserves the client's address, for the audit log and the throttling of failed logins.
        externalTrafficPolicy: Local
        # Replace with the networks of your users and of Prometheus.
        loadBalancerSourceRanges: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]
