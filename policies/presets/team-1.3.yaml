# The team preset: reads just run, and a change needs one approval. See docs/reference/policy.md#presets.
# A policy with `preset: team` consists of policies/data.yaml, these settings and its own additions.
settings:
  # These five apply to staging-standard and prod-standard only.
  # Reads as another user, database clients and reads of policies/credential-files.yaml still need one approval.
  reads: automatic
  approvals: once_per_run
  unknown_programs: one_approval
  unanalyzable_code: two_approvals
  # An unknown program without a rollback still needs two approvals.
  changes_without_rollback: one_approval

  missing_ticket: generate
  prod_only_runbooks: prod-standard
