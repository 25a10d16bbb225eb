import { useState } from 'react'
import { useMe } from '../api/session'
import { glassFor, useBreakGlass } from './glass'
import { mustSayRole, type VoteRole } from './roles'

/** The role in which this person votes on a ticket's approval, where that has to be asked. */
export function useRole(ticket: string) {
  const me = useMe()
  const isBoth = me.can('admin') && me.can('approver')
  const all = useBreakGlass(isBoth)
  const glass = glassFor(all.data?.items, ticket)
  const [role, setRole] = useState<VoteRole | null>(null)
  const asks = mustSayRole(me.roles, glass)
  // Until it is known whether to ask, nobody votes: the vote would count as an approver's.
  return { asks, isKnown: !isBoth || !all.isPending, role: asks ? role : null, setRole }
}

const roles: { role: VoteRole; text: string }[] = [
  { role: 'approver', text: 'Approver: counts as one of the required approvals' },
  { role: 'admin', text: 'Admin with break-glass access: replaces all required approvals and is audited afterward' },
]

export function RoleChoice({ role, choose }: { role: VoteRole | null; choose: (role: VoteRole) => void }) {
  return (
    <fieldset className="role-choice">
      <legend>Review as</legend>
      {roles.map((r) => (
        <label key={r.role} className="row">
          <input type="radio" checked={role === r.role} onChange={() => choose(r.role)} />
          {r.text}
        </label>
      ))}
    </fieldset>
  )
}
