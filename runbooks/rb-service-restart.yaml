# Fixes a misconfigured service and restarts it. The service is a small TLS server. A step's processes exit with the step, so each step that needs the
# server starts it again, and only its configuration and log in /work are shared between steps.
# For a real service, the restart step would be `systemctl restart NAME`.
runbook_id: rb-service-restart
title: Fix a setting and restart a sample service
owner: sre
match: {ticket_prefix: "SVC-", service: sample-service}
environments: [dev, staging]
inputs:
  - name: port
    type: integer
    default: 9443
    pattern: "[1-9][0-9]{3,4}"
    description: Port that the service listens on, inside the step's sandbox.
worker_requirements: {capabilities: [shell, openssl], network_segment: any}

prechecks:
  - name: Set up the sample service
    auto_approve_threshold: 0 # The step affects only sample data, so it needs no approval outside prod.
    command: |
      set -eu
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout service.key -out service.crt -subj /CN=sample-service -days 2
      # The fault: a version of TLS that its clients no longer speak.
      echo "-tls1_2" > service.options
      : > service.log
    expect: {exit_code: 0}

  - name: Confirm that the health check fails
    auto_approve_threshold: 0
    command: |
      openssl s_server -accept 127.0.0.1:{{inputs.port}} -cert service.crt -key service.key -www $(cat service.options) >> service.log 2>&1 &
      service=$!
      for try in 1 2 3 4 5 6 7 8 9 10; do
        echo | timeout 2 openssl s_client -connect 127.0.0.1:{{inputs.port}} > probe.log 2>&1 && break
        sleep 0.2
      done
      if echo | timeout 2 openssl s_client -connect 127.0.0.1:{{inputs.port}} -tls1_3 > probe.log 2>&1
      then echo "health: good, nothing to do"; found=1
      else echo "health: bad, no TLS 1.3"; found=0
      fi
      kill -TERM "$service"
      exit "$found"
    timeout: 60s
    idempotent: true
    expect: {exit_code: 0, stdout_matches: "health: bad"}

steps:
  - name: Fix the TLS setting
    auto_approve_threshold: 0
    command: |
      set -eu
      cat service.options > service.options.old
      echo "-tls1_3" > service.options
      echo "was $(cat service.options.old), is $(cat service.options)"
    blast_radius: low
    requires_rollback: true
    rollback:
      command: test ! -e service.options.old || cat service.options.old > service.options
      conditions: [failure, manual]
    expect: {exit_code: 0, stdout_matches: "is -tls1_3"}

  # Stops the old process and waits for it to exit. The new process then has 10 seconds to respond.
  - name: Restart the service
    command: |
      set -u
      openssl s_server -accept 127.0.0.1:{{inputs.port}} -cert service.crt -key service.key -www $(cat service.options.old) >> service.log 2>&1 &
      old=$!
      sleep 0.5
      echo "stopping process $old"
      kill -TERM "$old"
      wait "$old"
      openssl s_server -accept 127.0.0.1:{{inputs.port}} -cert service.crt -key service.key -www $(cat service.options) >> service.log 2>&1 &
      new=$!
      echo "started process $new"
      for try in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20; do
        if echo | timeout 2 openssl s_client -connect 127.0.0.1:{{inputs.port}} -tls1_3 > probe.log 2>&1
        then
          echo "health: good after try $try"
          kill -TERM "$new"
          exit 0
        fi
        sleep 0.5
      done
      echo "health: bad"
      exit 1
    timeout: 90s
    blast_radius: medium
    critical: true
    targets: ["service:sample"]
    requires_rollback: true
    rollback:
      command: test ! -e service.options.old || cat service.options.old > service.options
      conditions: [failure, manual]
    expect: {exit_code: 0, stdout_matches: "health: good"}

postchecks:
  - name: Show the service log
    command: [tail, -n, 20, service.log]
    idempotent: true
