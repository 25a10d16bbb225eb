# Each worker is somebody: its certificate's CN is its name, and a name belongs to one key. So a StatefulSet, with a certificate per pod from cert-manager's CSI
# driver. Every node must have deploy/seccomp/worker.json as /var/lib/kubelet/seccomp/profiles/cavra-worker.json (docs/guides/install.md).
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cavra-worker
  labels: { app.kubernetes.io/name: cavra-worker }
spec:
  replicas: 2
  serviceName: cavra-worker
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: cavra-worker }
  template:
    metadata:
      labels: { app.kubernetes.io/name: cavra-worker, app.kubernetes.io/part-of: cavra }
    spec:
      serviceAccountName: cavra-worker
      automountServiceAccountToken: false
      # Service links would set CAVRA_API_PORT=tcp://... from the Service cavra-api, which is not a valid setting.
      enableServiceLinks: false
      # A worker that is told to end finishes its steps first.
      terminationGracePeriodSeconds: 600
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: Localhost, localhostProfile: profiles/cavra-worker.json }
        appArmorProfile: { type: Unconfined }
      containers:
        - name: worker
          image: cavra-worker:1.3.0
          args: ["--name", "$(POD_NAME)", "--api", "https://cavra-agents:8443", "--data", "/var/lib/cavra/data"]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # Each pod gets a new certificate key, so the name is bound to a key in the data volume.
            - { name: CAVRA_WORKER__IDENTITY, value: data }
            - { name: CAVRA_WORKER__CERT, value: /etc/cavra/worker/tls.crt }
            - { name: CAVRA_WORKER__KEY, value: /etc/cavra/worker/tls.key }
            - { name: CAVRA_WORKER__CA, value: /etc/cavra/worker/ca.crt }
            - { name: CAVRA_WORKER__CAPABILITIES, value: "shell,postgres,openssl" }
            - { name: CAVRA_WORKER__ENVIRONMENTS, value: dev }
            - { name: CAVRA_WORKER__SEGMENT, value: cluster }
            # Accepts the default policy, and the team preset once the admins choose it.
            - { name: CAVRA_WORKER__POLICY, value: team }
            # A pod cannot create a control group for each step, so prod steps share the memory limit below.
            - { name: CAVRA_SANDBOX__LIMITS, value: container }
          resources:
            requests: { cpu: 500m, memory: 512Mi }
            limits: { memory: 4Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            # The steps' own /proc: bubblewrap mounts one in each step's PID namespace.
            procMount: Unmasked
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/cavra }
            - { name: tmp, mountPath: /tmp }
            - { name: certificate, mountPath: /etc/cavra/worker, readOnly: true }
      # Kubernetes allows an unmasked /proc only in a user namespace of the pod's own.
      hostUsers: false
      volumes:
        - { name: tmp, emptyDir: { sizeLimit: 1Gi } }
        - name: certificate
          csi:
            driver: csi.cert-manager.io
            readOnly: true
            volumeAttributes:
              csi.cert-manager.io/issuer-name: cavra-workers
              csi.cert-manager.io/common-name: ${POD_NAME}
              # The tenant that it serves (docs/guides/workers.md).
              csi.cert-manager.io/organizations: demo
              csi.cert-manager.io/key-usages: client auth
              csi.cert-manager.io/duration: 720h
              # The key must not change while the pod runs.
              csi.cert-manager.io/reuse-private-key: "true"
              csi.cert-manager.io/fs-group: "10001"
  # The journal of what ran: without it a step that ended while the channel was away would be unknown.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
---
apiVersion: v1
kind: Service
metadata:
  name: cavra-worker
spec:
  clusterIP: None
  selector: { app.kubernetes.io/name: cavra-worker }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cavra-worker
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: cavra-worker }
