# The team preset: reads just run, and a change needs one approval. See docs/reference/policy.md#presets.
# A new policy with `preset: team` consists of policies/data.yaml, these settings and its own additions.
# One from release 1.3.0 or earlier has those of team-1.3.yaml, and only the stricter ones from here.
settings:
  missing_ticket: generate
  prod_only_runbooks: prod-standard

  # The rest apply to staging-standard and prod-standard only.
  # Reads as root or another user, database clients and reads of policies/credential-files.yaml still need one approval.
  reads: automatic
  root_logins: privileged
  privileged_previews: automatic
  read_grants: offer
  read_grant_scope: ticket
  pod_reads: grant

  approvals: once_per_run
  standing_approvals: offer
  runbook_failures: as_written
  unknown_programs: one_approval
  unknown_changes: one_approval
  unanalyzable_code: two_approvals
  source_and_socat: one_approval
  changes_without_rollback: one_approval
  replica_deletions: one_approval
  ended_pod_deletions: one_approval
