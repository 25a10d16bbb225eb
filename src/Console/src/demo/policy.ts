import type { PolicyInForce, PresetOverview } from '../api/wire'
import { ago, day, digestOf } from './seed'

const data = `version: 1
trusted_folders: [/bin, /usr/bin]
shell_builtins: [cd, echo]

allow:
  - {programs: [df, journalctl, systemctl], reads: true}
  - {programs: [systemctl], subcommands: [restart, reload]}

rules:
  - {id: destructive.files, effect: two_keys, reason: Deleting files needs two approvals., programs: [rm, shred]}

requirements:
  - id: payments
    when: environment == "prod" && hosts.exists(h, h.team == "payments")
    approval: 2 of payments
  - {id: friday, when: "now.weekday == 'friday' && now.hour >= 15", zone: Europe/Berlin, deny: No changes before the weekend}
`

/** The made-up company's policy. */
export const policy: PolicyInForce = {
  kept: 'accepted',
  file: null,
  revision: digestOf(data),
  data,
  preset: null,
  effective: null,
  problem: null,
  summary: {
    profiles: (['dev-flex', 'staging-standard', 'prod-standard', 'prod-critical'] as const).map((profile) => {
      const environment = profile.split('-')[0] as 'dev' | 'staging' | 'prod'
      return { profile, environment, allow_list_only: environment !== 'dev', rollback_required: environment === 'prod', reads_need_approval: environment === 'prod', counts_hosts: false, scripts_allowed: profile !== 'prod-critical', approves_once: false, irreversible_needs_two: environment === 'prod' }
    }),
    rules: [{ id: 'destructive.files', effect: 'two_keys', reason: 'Deleting files needs two approvals.', programs: ['rm', 'shred'], profiles: [], line: 10 }],
    requirements: [
      { id: 'payments', when: 'environment == "prod" && hosts.exists(h, h.team == "payments")', zone: 'UTC', approval: '2 of payments', reason: null, line: 13 },
      { id: 'friday', when: "now.weekday == 'friday' && now.hour >= 15", zone: 'Europe/Berlin', approval: null, reason: 'No changes before the weekend', line: 16 },
    ],
    emergencies: [],
    high_blast_radius_hosts: null,
  },
  proposal: {
    proposal_id: 'pol-2b1f',
    reason: 'The payments team requires two approvers from its own team',
    proposed_by: 'omar',
    proposed_for: 'omar',
    proposed_at: ago(12 * day),
    revision: digestOf(data),
    replaces: digestOf('before'),
    state: 'accepted',
    decided_by: 'anna',
    decided_at: ago(11 * day),
    notes: null,
  },
}

/** The presets that the made-up company could choose. */
export const presets: PresetOverview = {
  current: null,
  can_choose_alone: false,
  presets: [
    { name: 'team', description: ['Proven reads and previews need no approval.', 'One approval covers a whole run.'], data: null, problem: null, warnings: [] },
    { name: 'strict', description: ['Every step in prod needs approval, including reads.', 'By default, each step in prod is approved separately.'], data: null, problem: null, warnings: [] },
  ],
}
