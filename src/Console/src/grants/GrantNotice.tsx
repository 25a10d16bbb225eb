import type { ReactNode } from 'react'
import type { GrantScope } from '../api/wire'
import { Note } from '../design/Mark'
import { UserText } from '../workspace/UserText'
import { GrantTerms } from './GrantTerms'

/** Tells an approver which later runs a request also covers. */
export function GrantNotice({ scope }: { scope: GrantScope }): ReactNode {
  if (!scope.runs) {
    return (
      <Note tone="wait" icon="info">
        Also asks for <strong>one hour of <UserText>{scope.summary ?? ''}</UserText></strong>. Changes and credential files still need approval.
      </Note>
    )
  }
  return (
    <>
      <Note tone="wait" icon="info">
        <strong>This approves commands, not a diff.</strong> Nobody reviews what each run changes. Nothing runs now.
        The approval stops after a failure or rollback, or when the runbook or its targets change.
      </Note>
      <GrantTerms scope={scope} />
    </>
  )
}
