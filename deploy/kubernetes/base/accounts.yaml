# These accounts have no permissions. They exist so that no pod runs under the namespace's default account.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: cavra-host
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: cavra-worker
automountServiceAccountToken: false
