import type { PolicyInForce } from '../api/wire'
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
  problem: null,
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
