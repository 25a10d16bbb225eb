# Checks when a certificate expires and renews it. No step uses a shell, so this runbook can run in every profile, including prod-critical.
# It creates its own sample CA and certificate in /work. For a real certificate, list its path in `writable` and pass the CA key as a credential.
runbook_id: rb-cert-renewal
title: Renew a certificate before it expires
owner: sre
match: {ticket_prefix: "CERT-", service: tls}
environments: [dev, staging, prod]
inputs:
  - name: common_name
    default: sample.internal
    pattern: "[A-Za-z0-9]([A-Za-z0-9.-]{0,62}[A-Za-z0-9])?"
    description: Common name (CN) of the certificate.
  - name: days
    type: integer
    default: 90
    pattern: "[1-9][0-9]{0,2}"
    description: Validity period of the new certificate, in days.
  - name: renew_before_s
    type: integer
    default: 2592000
    pattern: "[1-9][0-9]{0,8}"
    description: Renew the certificate if it expires within this many seconds. The default is 30 days.
worker_requirements: {capabilities: [openssl], network_segment: any}

prechecks:
  - name: Create a sample CA
    auto_approve_threshold: 0 # The step affects only sample data, so it needs no approval outside prod.
    command: [openssl, req, -x509, -newkey, ec, -pkeyopt, "ec_paramgen_curve:P-256", -nodes, -keyout, ca.key, -out, ca.crt, -subj, /CN=Sample CA, -days, 365]

  - name: Create a certificate that expires tomorrow
    auto_approve_threshold: 0
    command: [openssl, req, -x509, -CA, ca.crt, -CAkey, ca.key, -newkey, ec, -pkeyopt, "ec_paramgen_curve:P-256", -nodes, -keyout, service.key, -out, service.crt,
              -subj, "/CN={{inputs.common_name}}", -days, 1]

  # `-checkend` exits with 1 if the certificate expires within the given time. Exit code 0 means that no renewal is needed, which stops the run.
  - name: Check that renewal is due
    command: [openssl, x509, -in, service.crt, -noout, -enddate, -checkend, "{{inputs.renew_before_s}}"]
    idempotent: true
    expect: {exit_code: 1, stdout_matches: "will expire"}

  - name: Back up the old certificate
    auto_approve_threshold: 0
    command: [openssl, x509, -in, service.crt, -out, service.crt.old]
    idempotent: true

steps:
  - name: Issue a new certificate
    auto_approve_threshold: 0
    command: [openssl, req, -x509, -CA, ca.crt, -CAkey, ca.key, -new, -key, service.key, -out, renewed.crt, -subj, "/CN={{inputs.common_name}}", -days, "{{inputs.days}}"]
    blast_radius: low
    requires_rollback: true
    rollback:
      # Restore the old certificate, so that anything that reads renewed.crt gets a working one.
      command: [openssl, x509, -in, service.crt.old, -out, renewed.crt]
      conditions: [failure, manual]

  - name: Verify the new certificate against the CA
    command: [openssl, verify, -CAfile, ca.crt, renewed.crt]
    blast_radius: low
    idempotent: true
    expect: {exit_code: 0, stdout_matches: "OK"}

  - name: Install the new certificate
    command: [openssl, x509, -in, renewed.crt, -out, service.crt]
    blast_radius: medium
    critical: true
    targets: ["certificate:{{inputs.common_name}}"]
    requires_rollback: true
    rollback:
      command: [openssl, x509, -in, service.crt.old, -out, service.crt]
      conditions: [failure, manual]

postchecks:
  - name: Verify the new expiration date
    command: [openssl, x509, -in, service.crt, -noout, -checkend, "{{inputs.renew_before_s}}"]
    idempotent: true
    expect: {exit_code: 0, stdout_matches: "will not expire"}

  - name: Show the installed certificate
    command: [openssl, x509, -in, service.crt, -noout, -subject, -issuer, -dates]
    idempotent: true
    expect: {exit_code: 0, stdout_matches: "Sample CA"}
