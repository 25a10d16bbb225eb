import { useState } from 'react'
import { useApprovals } from '../api/queries'
import { signIn, useSignIn } from '../api/session'
import { Wrong } from '../design/Mark'

/** On a development instance, lets someone who is evaluating Cavra alone continue as one of the built-in approvers. */
export function SwitchIdentity({ approval }: { approval: string }) {
  const candidates = useApprovals().data?.items.find((item) => item.approval_id === approval)?.may_decide ?? []
  const { development, session, switchedFrom } = useSignIn()
  const [problem, setProblem] = useState<string | null>(null)
  const others = development.filter(({ name, tenant }) => tenant === session?.tenant && name !== session.subject && candidates.includes(name))
  const approver = others.find(({ name }) => name.startsWith('approver')) ?? others[0]
  if (!approver) return null
  const returnTo = switchedFrom ?? development.find(({ name }) => name === session?.subject)?.name ?? null
  return (
    <div className="row wrap">
      <button type="button" className="button" onClick={() => void signIn({ subject: approver.name }, returnTo).then(setProblem)}>
        Switch to {approver.name}
      </button>
      <span className="small muted">Available only on a development instance</span>
      <Wrong>{problem}</Wrong>
    </div>
  )
}
