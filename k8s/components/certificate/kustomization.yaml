# Serves HTTPS with the certificate in your Secret weir-tls, instead of a generated one.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: Deployment
      labelSelector: app.kubernetes.io/name=weir,app.kubernetes.io/component in (coordinator,server)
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
                  - { name: WEIR_HTTP_TLS_CERT, value: /etc/weir/tls/tls.crt }
                  - { name: WEIR_HTTP_TLS_KEY, value: /etc/weir/tls/tls.key }
                volumeMounts:
                  - { name: tls, mountPath: /etc/weir/tls, readOnly: true }
            volumes:
              - { name: tls, secret: { secretName: weir-tls } }
