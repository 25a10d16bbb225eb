# One of everything that may be one; the issuer of your people's tokens.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: cavra-staging
resources:
  - ../../base
configMapGenerator:
  - name: cavra-hosts
    behavior: merge
    literals:
      - CAVRA_CLUSTER__ID=cavra-staging
      - CAVRA_JWKS=https://login.staging.example/keys
      - CAVRA_ISSUER=https://login.staging.example
      - CAVRA_PUBLIC_URL=https://cavra.staging.example
      - CAVRA_API__TRUSTED_PROXIES=10.0.0.0/8
patches:
  - target: { kind: StatefulSet, name: cavra-silo }
    patch: |-
      - { op: replace, path: /spec/template/spec/containers/0/image, value: cavra-silo }
      - { op: replace, path: /spec/replicas, value: 2 }
  - target: { kind: StatefulSet, name: cavra-worker }
    patch: |-
      - { op: replace, path: /spec/replicas, value: 1 }
images:
  - { name: cavra-host, newName: registry.example/cavra-host, newTag: 1.3.0 }
  - { name: cavra-silo, newName: registry.example/cavra-silo, newTag: 1.3.0 }
  - { name: cavra-worker, newName: registry.example/cavra-worker, newTag: 1.3.0 }
