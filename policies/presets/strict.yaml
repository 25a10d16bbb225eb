# The strict preset: the approval rules of the specification, which also apply without a preset. See docs/reference/policy.md#presets.
# A policy with `preset: strict` consists of policies/data.yaml, these settings and its own additions.
settings:
  reads: approval_in_prod
  approvals: per_step_in_prod
  unknown_programs: deny
  unanalyzable_code: deny
  changes_without_rollback: two_approvals

  missing_ticket: refuse
  prod_only_runbooks: prod-critical
