# The first coordinator fills these with random values. They have no `data`, so that applying this file again retains the values,
# and GitOps tools see no drift.

# The keys admin-password and read-token.
apiVersion: v1
kind: Secret
metadata:
  name: weir-credentials
---
# The key secret, which authenticates the nodes and encrypts their traffic.
apiVersion: v1
kind: Secret
metadata:
  name: weir-cluster
---
# Encrypts the secrets in the ConfigMaps.
apiVersion: v1
kind: Secret
metadata:
  name: weir-weir-encryption-key
