# A cluster on one machine (docs/guides/install.md). In this folder, run: compose/prepare && docker compose up --build
# Ports are published only on loopback. For the development issuer's tokens: docker compose exec api-1 cat /var/lib/cavra/dev.json
name: cavra

x-common: &common
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  networks: [inside]

x-host: &host
  <<: *common
  image: cavra-host:1.3.0
  build: { context: .., dockerfile: deploy/Dockerfile, target: host }
  command: ["--config", "/run/secrets/settings"]
  secrets: [settings, installation-key, cluster-certificate, cluster-key, cluster-ca]
  stop_grace_period: 90s
  healthcheck:
    test: ["CMD", "bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/8080; printf 'GET /readyz HTTP/1.0\\r\\n\\r\\n' >&3; read -r _ status _ <&3; [ \"$$status\" = 200 ]"]
    interval: 5s
    timeout: 4s
    retries: 3
    start_period: 60s

x-silo: &silo
  <<: *host
  image: cavra-silo:1.3.0
  build: { context: .., dockerfile: deploy/Dockerfile, target: silo }

x-host-settings: &host-settings
  CAVRA_SECRETS__KEY_FILE: /run/secrets/installation-key
  CAVRA_CLUSTER__TLS__CERT: /run/secrets/cluster-certificate
  CAVRA_CLUSTER__TLS__KEY: /run/secrets/cluster-key
  CAVRA_CLUSTER__TLS__CA: /run/secrets/cluster-ca
  CAVRA_API__DEVELOPMENT_ISSUER_ANYWHERE: "true"
  CAVRA_PUBLIC_URL: http://127.0.0.1:8080
  CAVRA_OPA__URL: http://opa:8181
  CAVRA_WORKERS: "2"

x-worker: &worker
  <<: *common
  image: cavra-worker:1.3.0
  build: { context: .., dockerfile: deploy/Dockerfile, target: worker }
  # Steps are held by namespaces that the worker makes: seccomp must let it, and AppArmor's default for containers forbids the mounts.
  # On Ubuntu, first load the AppArmor profiles on the host (docs/reference/server-rules.md#worker-node-requirements).
  security_opt: ["no-new-privileges:true", "seccomp=seccomp/worker.json", "apparmor=unconfined", "systempaths=unconfined"]
  # A worker that is told to stop finishes its running steps first.
  stop_grace_period: 600s
  # A container cannot create a control group for each step, so prod steps share these limits.
  mem_limit: 4g
  memswap_limit: 4g
  pids_limit: 2048
  secrets: [vault-certificate, vault-secret-id]
  environment:
    CAVRA_SANDBOX__LIMITS: container
    CAVRA_WORKER__ENVIRONMENTS: dev,staging,prod
    # Accepts the default policy, and the team preset once the admins choose it.
    CAVRA_WORKER__POLICY: team
    CAVRA_VAULT__ADDRESS: https://vault:8200
    CAVRA_VAULT__CA_FILE: /run/secrets/vault-certificate
    CAVRA_VAULT__ROLE_ID: cavra-worker
    CAVRA_VAULT__SECRET_ID_FILE: /run/secrets/vault-secret-id

# Copies one worker's certificate into that worker's volume, so that no worker mounts the servers' keys.
x-keys: &keys
  <<: *common
  image: cavra-host:1.3.0
  build: { context: .., dockerfile: deploy/Dockerfile, target: host }
  restart: "no"
  depends_on: { api-1: { condition: service_healthy } }
  entrypoint:
    - sh
    - -ec
    - |
      mkdir -p /var/lib/cavra/workers && cd /var/lib/cavra/workers
      [ -d "$$1" ] || { cp -aT "/installation/workers/$$1" new && mv new "$$1"; }
      cp -p "/installation/workers/$$1"/*.crt "/installation/workers/$$1"/*.key "$$1"
    - copy

services:
  postgres:
    image: postgres:16.10-bookworm
    restart: unless-stopped
    environment: { POSTGRES_DB: cavra, POSTGRES_PASSWORD_FILE: /run/secrets/postgres-password }
    secrets: [postgres-password]
    networks: [inside]
    volumes: ["postgres:/var/lib/postgresql/data"]
    healthcheck: { test: ["CMD", "pg_isready", "-U", "postgres", "-d", "cavra"], interval: 2s, timeout: 2s, retries: 30 }

  silo-1:
    <<: *silo
    depends_on: &database { postgres: { condition: service_healthy } }
    environment: { <<: *host-settings, CAVRA_HOST: silo-1, CAVRA_CLUSTER__ROLE: silo, CAVRA_CLUSTER__ADDRESS: 172.30.7.11 }
    networks: { inside: { ipv4_address: 172.30.7.11 } }
    volumes: ["silo-1:/var/lib/cavra"]

  silo-2:
    <<: *silo
    depends_on: *database
    environment: { <<: *host-settings, CAVRA_HOST: silo-2, CAVRA_CLUSTER__ROLE: silo, CAVRA_CLUSTER__ADDRESS: 172.30.7.12 }
    networks: { inside: { ipv4_address: 172.30.7.12 } }
    volumes: ["silo-2:/var/lib/cavra"]

  api-1:
    <<: *host
    depends_on: &silos
      silo-1: { condition: service_healthy }
      silo-2: { condition: service_healthy }
    environment: { <<: *host-settings, CAVRA_HOST: api, CAVRA_CLUSTER__ROLE: client }
    hostname: api-1
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["installation:/var/lib/cavra"]

  # Shares the first one's keys, so that a token of one is good at the other.
  api-2:
    <<: *host
    depends_on: { api-1: { condition: service_healthy } }
    environment: { <<: *host-settings, CAVRA_HOST: api-2, CAVRA_CLUSTER__ROLE: client }
    hostname: api-2
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["installation:/var/lib/cavra"]

  keys-1:
    <<: *keys
    command: [local-1]
    volumes: ["installation:/installation:ro", "worker-1:/var/lib/cavra"]

  worker-1:
    <<: *worker
    depends_on: { keys-1: { condition: service_completed_successfully }, vault: { condition: service_healthy } }
    command: ["--name", "local-1", "--api", "https://api-1:8443,https://api-2:8443", "--capabilities", "shell,postgres,openssl"]
    volumes: ["worker-1:/var/lib/cavra"]

  keys-2:
    <<: *keys
    command: [local-2]
    volumes: ["installation:/installation:ro", "worker-2:/var/lib/cavra"]

  worker-2:
    <<: *worker
    depends_on: { keys-2: { condition: service_completed_successfully }, vault: { condition: service_healthy } }
    command: ["--name", "local-2", "--api", "https://api-2:8443,https://api-1:8443", "--capabilities", "shell,postgres,openssl"]
    volumes: ["worker-2:/var/lib/cavra"]

  # For trying out: it forgets everything at its end. Put a secret in: docker compose exec vault vault kv put secret/app/db password=...
  vault:
    <<: *common
    image: hashicorp/vault:1.20.3
    user: "100:1000"
    entrypoint: ["/etc/vault/start"]
    environment: { VAULT_ADDR: "http://127.0.0.1:8199", HOME: /tmp }
    secrets: [vault-certificate, vault-key, vault-secret-id]
    ports: ["127.0.0.1:8200:8200"]
    volumes: ["./compose/vault-start:/etc/vault/start:ro", "./compose/vault.hcl:/etc/vault/vault.hcl:ro"]
    healthcheck: { test: ["CMD", "test", "-e", "/tmp/ready"], interval: 2s, timeout: 2s, retries: 30 }

  opa:
    <<: *common
    image: openpolicyagent/opa:1.8.0-static
    user: "65532:65532"
    command: ["run", "--server", "--addr=0.0.0.0:8181", "--log-level=error", "/policies"]
    volumes: ["../policies/opa:/policies:ro"]

  prometheus:
    <<: *common
    image: prom/prometheus:v3.5.0
    user: "65534:65534"
    command: ["--config.file=/etc/prometheus/prometheus.yaml", "--storage.tsdb.path=/prometheus"]
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["./compose/prometheus.yaml:/etc/prometheus/prometheus.yaml:ro", "./observability/prometheus:/etc/prometheus/rules:ro", "prometheus:/prometheus"]

  grafana:
    <<: *common
    image: grafana/grafana:12.1.1
    environment: { GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/grafana-password }
    secrets: [grafana-password]
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./compose/grafana-source.yaml:/etc/grafana/provisioning/datasources/cavra.yaml:ro
      - ./observability/grafana/provisioning.yaml:/etc/grafana/provisioning/dashboards/cavra.yaml:ro
      - ./observability/grafana:/var/lib/grafana/dashboards/cavra:ro
      - grafana:/var/lib/grafana

networks:
  inside:
    ipam: { config: [{ subnet: 172.30.7.0/24 }] }

volumes:
  postgres:
  silo-1:
  silo-2:
  installation:
  worker-1:
  worker-2:
  prometheus:
  grafana:

secrets:
  settings: { file: compose/secrets/settings.json }
  installation-key: { file: compose/secrets/installation.key }
  postgres-password: { file: compose/secrets/postgres-password }
  grafana-password: { file: compose/secrets/grafana-password }
  cluster-certificate: { file: compose/secrets/cluster.crt }
  cluster-key: { file: compose/secrets/cluster.key }
  cluster-ca: { file: compose/secrets/cluster-ca.crt }
  vault-certificate: { file: compose/secrets/vault.crt }
  vault-key: { file: compose/secrets/vault.key }
  vault-secret-id: { file: compose/secrets/vault-secret-id }
