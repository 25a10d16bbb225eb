# Finds and terminates a runaway query in PostgreSQL. By default, it connects to this Cavra instance's private database as cavra_triage, an
# unprivileged role that can see and terminate only its own database sessions. The run creates the runaway query itself, by killing a client while
# its query is still running, so nothing else is affected. To use your own database server, set socket_dir, user and database.
runbook_id: rb-slow-query
title: Terminate a runaway query
owner: dba
match: {ticket_prefix: "DB-", service: postgresql}
environments: [dev, staging]
inputs:
  - name: socket_dir
    # When `./cavra up` loads this sample, it replaces this default with the socket directory of its own database.
    default: "/var/lib/cavra-actors/triage"
    pattern: "/[A-Za-z0-9 /._@+-]+"
    description: Directory of the PostgreSQL Unix socket. This is the only path outside /work that the steps can access.
  - name: user
    default: cavra_triage
    pattern: "[a-z_][a-z0-9_-]{0,62}"
  - name: database
    default: postgres
    pattern: "[a-z_][a-z0-9_-]{0,62}"
worker_requirements: {capabilities: [shell, postgres], network_segment: any}

prechecks:
  # The connection's application name contains a random marker, so later steps find only this query.
  - name: Start a runaway query
    auto_approve_threshold: 0 # The step affects only sample data, so it needs no approval outside prod.
    command: |
      set +e
      openssl rand -hex 8 > mark
      PGAPPNAME="runaway $(cat mark)" timeout 2 psql -X -h {{inputs.socket_dir}} -U {{inputs.user}} -d {{inputs.database}} -c "SELECT pg_sleep(600)"
      test $? -eq 124 && echo "the client was killed, its query was not"
    writable: ["{{inputs.socket_dir}}"]
    timeout: 30s
    expect: {exit_code: 0, stdout_matches: "its query was not"}

  - name: Confirm that the query is running
    command: |
      set -eu
      export PGAPPNAME="runaway $(cat mark)"
      psql -X -At -h {{inputs.socket_dir}} -U {{inputs.user}} -d {{inputs.database}} -c "SELECT count(*) FROM pg_stat_activity WHERE application_name = current_setting('application_name') AND pid <> pg_backend_pid()"
    writable: ["{{inputs.socket_dir}}"]
    timeout: 30s
    idempotent: true
    expect: {exit_code: 0, stdout_matches: "^1\\s*$"}

steps:
  # Lists this role's queries, longest-running first. This step does not use a shell.
  - name: List the longest-running statements
    command: [psql, -X, -h, "{{inputs.socket_dir}}", -U, "{{inputs.user}}", -d, "{{inputs.database}}", -c,
              "SELECT pid, date_trunc('second', now() - query_start) AS running, state, wait_event, left(query, 60) AS query FROM pg_stat_activity
               WHERE usename = current_user AND pid <> pg_backend_pid() ORDER BY query_start LIMIT 10"]
    writable: ["{{inputs.socket_dir}}"]
    timeout: 30s
    idempotent: true
    expect: {exit_code: 0, stdout_matches: "pg_sleep"}

  # Critical steps always require approval. A terminated query cannot be restored, so there is no rollback.
  - name: Terminate the query
    command: |
      set -eu
      export PGAPPNAME="runaway $(cat mark)"
      psql -X -At -h {{inputs.socket_dir}} -U {{inputs.user}} -d {{inputs.database}} -c "SELECT 'ended ' || pid || ' ' || pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE application_name = current_setting('application_name') AND pid <> pg_backend_pid()"
    writable: ["{{inputs.socket_dir}}"]
    timeout: 30s
    blast_radius: medium
    critical: true
    irreversible: true
    targets: ["postgresql:{{inputs.database}}"]
    expect: {exit_code: 0, stdout_matches: "ended [0-9]+ true"}

postchecks:
  - name: Verify that the query has stopped
    command: |
      set -eu
      export PGAPPNAME="runaway $(cat mark)"
      psql -X -At -h {{inputs.socket_dir}} -U {{inputs.user}} -d {{inputs.database}} -c "SELECT count(*) FROM pg_stat_activity WHERE application_name = current_setting('application_name') AND pid <> pg_backend_pid()"
    writable: ["{{inputs.socket_dir}}"]
    timeout: 30s
    idempotent: true
    expect: {exit_code: 0, stdout_matches: "^0\\s*$"}
