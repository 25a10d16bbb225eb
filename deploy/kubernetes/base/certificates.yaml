# Needs cert-manager. Two CAs that must never be one: who has a certificate of the cluster's may call every grain, who has one of the workers' may work.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: cavra-self-signed
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: cavra-cluster-ca
spec:
  isCA: true
  commonName: cavra cluster
  secretName: cavra-cluster-ca
  duration: 87600h
  privateKey: { algorithm: ECDSA, size: 256 }
  issuerRef: { name: cavra-self-signed, kind: Issuer }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: cavra-cluster
spec:
  ca: { secretName: cavra-cluster-ca }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: cavra-cluster
spec:
  secretName: cavra-cluster
  commonName: cavra-cluster
  dnsNames: [cavra-cluster]
  duration: 2160h
  renewBefore: 720h
  usages: [digital signature, server auth, client auth]
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  issuerRef: { name: cavra-cluster, kind: Issuer }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: cavra-worker-ca
spec:
  isCA: true
  commonName: cavra workers
  secretName: cavra-worker-ca
  duration: 87600h
  privateKey: { algorithm: ECDSA, size: 256 }
  issuerRef: { name: cavra-self-signed, kind: Issuer }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: cavra-workers
spec:
  ca: { secretName: cavra-worker-ca }
---
# Certificate for the worker port. It is signed by the same CA as the workers' certificates, so workers trust it.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: cavra-agent-port
spec:
  secretName: cavra-agent-port
  commonName: cavra-agents
  dnsNames: [cavra-agents]
  duration: 2160h
  renewBefore: 720h
  usages: [digital signature, server auth]
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  issuerRef: { name: cavra-workers, kind: Issuer }
