import type { ReactNode } from 'react'
import type { Session } from '../api/shapes'
import { UserText } from './UserText'

// A long run can have one for every step; `cavra credential leases` lists them all.
const maxShown = 3

/** Warns about credentials whose revocation is not confirmed. */
export function LeaseGaps({ session }: { session: Session }): ReactNode {
  const gaps = session.lease_gaps ?? []
  return (
    <>
      {gaps.slice(0, maxShown).map((gap) => (
        <p key={gap.lease_id} className="tone-hold">
          Credential <UserText>{gap.credential_id}</UserText> of step {gap.step_number} may still be valid: <UserText>{gap.detail ?? 'Cavra could not confirm that the credential was revoked'}</UserText>
        </p>
      ))}
      {gaps.length > maxShown && <p className="tone-hold">Other credentials that may still be valid: {gaps.length - maxShown}</p>}
    </>
  )
}
