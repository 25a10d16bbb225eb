# A StatefulSet for its volumes: signed checkpoints are anchored in files outside the database (docs/guides/evidence.md), and those must outlive a pod.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cavra-silo
  # An upgrade first deletes the servers of an older data format (docs/guides/upgrades.md).
  labels: { app.kubernetes.io/name: cavra-silo, cavra.io/data-format: "13" }
spec:
  replicas: 3
  serviceName: cavra-silo
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: cavra-silo }
  template:
    metadata:
      labels: { app.kubernetes.io/name: cavra-silo, app.kubernetes.io/part-of: cavra }
    spec:
      serviceAccountName: cavra-host
      automountServiceAccountToken: false
      # Service links would set CAVRA_API_PORT=tcp://... from the Service cavra-api, which is not a valid setting.
      enableServiceLinks: false
      # Longer than the silo takes to hand its grains over.
      terminationGracePeriodSeconds: 90
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: cavra-silo }
      containers:
        - name: silo
          # This image also runs the silo role, so overlays that only rename cavra-host keep working. The provided overlays use cavra-silo.
          image: cavra-host:1.3.0
          args: ["--config", "/etc/cavra/settings/settings.json"]
          envFrom:
            - configMapRef: { name: cavra-hosts }
          env:
            - { name: CAVRA_CLUSTER__ROLE, value: silo }
            - { name: CAVRA_CLUSTER__SILO_PORT, value: "11111" }
            - { name: CAVRA_CLUSTER__GATEWAY_PORT, value: "30000" }
            - name: CAVRA_HOST
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: CAVRA_CLUSTER__ADDRESS
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
          ports:
            - { name: health, containerPort: 8080 }
            - { name: silo, containerPort: 11111 }
            - { name: gateway, containerPort: 30000 }
          # Nobody listens until the silo is active.
          startupProbe: { httpGet: { path: /healthz, port: health }, periodSeconds: 2, failureThreshold: 90 }
          readinessProbe: { httpGet: { path: /readyz, port: health }, periodSeconds: 5, timeoutSeconds: 4 }
          livenessProbe: { httpGet: { path: /healthz, port: health }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          resources:
            requests: { cpu: 500m, memory: 768Mi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/cavra }
            - { name: tmp, mountPath: /tmp }
            - { name: settings, mountPath: /etc/cavra/settings, readOnly: true }
            - { name: cluster, mountPath: /etc/cavra/cluster, readOnly: true }
      volumes:
        - { name: tmp, emptyDir: { medium: Memory, sizeLimit: 64Mi } }
        - { name: settings, secret: { secretName: cavra-settings } }
        - { name: cluster, secret: { secretName: cavra-cluster } }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 5Gi } }
---
apiVersion: v1
kind: Service
metadata:
  name: cavra-silo
spec:
  clusterIP: None
  # Silos find each other in the database; a name is for people and for the StatefulSet.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: cavra-silo }
  ports:
    - { name: health, port: 8080, targetPort: health }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cavra-silo
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: cavra-silo }
