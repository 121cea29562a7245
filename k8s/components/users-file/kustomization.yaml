# Takes users and tokens from the key `users` of your Secret weir-users, instead of generating and storing them.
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
                  - { name: WEIR_USERS_FILE, value: /etc/weir/users/users }
                volumeMounts:
                  - { name: users, mountPath: /etc/weir/users, readOnly: true }
            volumes:
              - { name: users, secret: { secretName: weir-users } }
