# Who may talk to whom; everything else is closed to and from our pods. Others in the namespace, such as a PostgreSQL, are their own owners' to close: it must
# let cavra-silo and cavra-api in. Where PostgreSQL, Vault and targets are is the overlay's to say more narrowly.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: cavra-closed
spec:
  podSelector: { matchLabels: { app.kubernetes.io/part-of: cavra } }
  policyTypes: [Ingress, Egress]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: cavra-names
spec:
  podSelector: { matchLabels: { app.kubernetes.io/part-of: cavra } }
  policyTypes: [Egress]
  egress:
    - to:
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
      ports: [{ protocol: UDP, port: 53 }, { protocol: TCP, port: 53 }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: cavra-silo
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: cavra-silo } }
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{ podSelector: { matchLabels: { app.kubernetes.io/name: cavra-silo } } }]
      ports: [{ port: 11111 }, { port: 30000 }]
    - from: [{ podSelector: { matchLabels: { app.kubernetes.io/name: cavra-api } } }]
      ports: [{ port: 30000 }]
    - from: [{ namespaceSelector: { matchLabels: { cavra.io/monitoring: "true" } } }]
      ports: [{ port: 8080 }]
  egress:
    - to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: cavra-silo } } }]
      ports: [{ port: 11111 }, { port: 30000 }]
    # PostgreSQL, Redis, Vault, HTTPS for notifications and Git, and SSH for Git.
    - ports: [{ port: 5432 }, { port: 6379 }, { port: 8200 }, { port: 443 }, { port: 22 }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: cavra-api
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: cavra-api } }
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{ namespaceSelector: { matchLabels: { cavra.io/ingress: "true" } } }]
      ports: [{ port: 8080 }]
    - from: [{ podSelector: { matchLabels: { app.kubernetes.io/name: cavra-worker } } }]
      ports: [{ port: 8443 }]
    - from: [{ namespaceSelector: { matchLabels: { cavra.io/monitoring: "true" } } }]
      ports: [{ port: 9464 }]
  egress:
    - to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: cavra-silo } } }]
      ports: [{ port: 30000 }]
    # PostgreSQL, Redis, Vault, and HTTPS for the identity provider.
    - ports: [{ port: 5432 }, { port: 6379 }, { port: 8200 }, { port: 443 }]
---
# Add the other destinations that your runbooks list under `network` in an overlay, or in the Helm value networkPolicy.workers.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: cavra-worker
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: cavra-worker } }
  policyTypes: [Ingress, Egress]
  egress:
    - to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: cavra-api } } }]
      ports: [{ port: 8443 }]
    # Vault, SSH for hosts and Ansible, and the usual ports of Kubernetes API servers.
    - ports: [{ port: 8200 }, { port: 22 }, { port: 443 }, { port: 6443 }]
