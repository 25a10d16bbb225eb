apiVersion: apps/v1
kind: Deployment
metadata:
  name: cavra-api
  # An upgrade first deletes the servers of an older data format (docs/guides/upgrades.md).
  labels: { app.kubernetes.io/name: cavra-api, cavra.io/data-format: "13" }
spec:
  # The HorizontalPodAutoscaler's from then on.
  replicas: 2
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  selector:
    matchLabels: { app.kubernetes.io/name: cavra-api }
  template:
    metadata:
      labels: { app.kubernetes.io/name: cavra-api, app.kubernetes.io/part-of: cavra }
    spec:
      serviceAccountName: cavra-host
      automountServiceAccountToken: false
      # Service links would set CAVRA_API_PORT=tcp://... from the Service cavra-api, which is not a valid setting.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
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
            matchLabels: { app.kubernetes.io/name: cavra-api }
      containers:
        - name: api
          image: cavra-host:1.3.0
          args: ["--config", "/etc/cavra/settings/settings.json"]
          envFrom:
            - configMapRef: { name: cavra-hosts }
          env:
            - { name: CAVRA_CLUSTER__ROLE, value: client }
            - { name: CAVRA_METRICS_ADDRESS, value: "0.0.0.0:9464" }
            - { name: CAVRA_AGENT_TLS__CERT, value: /etc/cavra/agents/tls.crt }
            - { name: CAVRA_AGENT_TLS__KEY, value: /etc/cavra/agents/tls.key }
            - { name: CAVRA_AGENT_TLS__CA, value: /etc/cavra/agents/ca.crt }
            - name: CAVRA_HOST
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
          ports:
            - { name: http, containerPort: 8080 }
            - { name: agents, containerPort: 8443 }
            - { name: metrics, containerPort: 9464 }
          startupProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 2, failureThreshold: 90 }
          readinessProbe: { httpGet: { path: /readyz, port: http }, periodSeconds: 5, timeoutSeconds: 4 }
          livenessProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          resources:
            requests: { cpu: 250m, memory: 384Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/cavra }
            - { name: tmp, mountPath: /tmp }
            - { name: settings, mountPath: /etc/cavra/settings, readOnly: true }
            - { name: cluster, mountPath: /etc/cavra/cluster, readOnly: true }
            - { name: agents, mountPath: /etc/cavra/agents, readOnly: true }
      volumes:
        - { name: data, emptyDir: { sizeLimit: 1Gi } }
        - { name: tmp, emptyDir: { medium: Memory, sizeLimit: 64Mi } }
        - { name: settings, secret: { secretName: cavra-settings } }
        - { name: cluster, secret: { secretName: cavra-cluster } }
        - { name: agents, secret: { secretName: cavra-agent-port } }
---
# Plain HTTP: what stands before it (Ingress, Gateway) ends TLS.
apiVersion: v1
kind: Service
metadata:
  name: cavra-api
spec:
  selector: { app.kubernetes.io/name: cavra-api }
  ports:
    - { name: http, port: 80, targetPort: http }
    - { name: metrics, port: 9464, targetPort: metrics }
---
# Passed through as TCP: the workers' certificates end here.
apiVersion: v1
kind: Service
metadata:
  name: cavra-agents
spec:
  selector: { app.kubernetes.io/name: cavra-api }
  ports:
    - { name: agents, port: 8443, targetPort: agents }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cavra-api
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: cavra-api }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: cavra-api
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: cavra-api }
  minReplicas: 2
  maxReplicas: 8
  metrics:
    - type: Resource
      resource: { name: cpu, target: { type: Utilization, averageUtilization: 70 } }
  behavior:
    # Sockets live long: hosts go slowly, so that their clients do not all move at once.
    scaleDown: { stabilizationWindowSeconds: 600, policies: [{ type: Pods, value: 1, periodSeconds: 120 }] }
