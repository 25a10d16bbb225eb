import { Wrong } from '../design/Mark'
import { useId, useRef, useState } from 'react'
import { useCommands } from '../api/commands'
import { Icon } from '../design/Icon'
import { useKeys } from '../shell/keys'
import { toast } from '../shell/toasts'
import { UserText } from '../workspace/UserText'
import { obstacleText } from './quorum'
import { RoleChoice, useRole } from './RoleChoice'
import { SwitchIdentity } from './SwitchIdentity'

interface Props {
  session: number
  /** Any step of the gate. */
  step: number
  approval: string
  digest: string
  /** The code for which the person may not decide; null when they may. */
  obstacle: string | null
  ticket: string
  /** Whether the ticket stands beside the buttons, which stay in sight while the rest of the request does not. */
  named?: boolean
}

/** The reason box and the two buttons. A rejection needs a reason: the requester continues from it. */
export function Decide({ session, step, approval, digest, obstacle, ticket, named }: Props) {
  const run = useCommands()
  const [notes, setNotes] = useState('')
  const [busy, setBusy] = useState(false)
  const [problem, setProblem] = useState<string | null>(null)
  const box = useRef<HTMLTextAreaElement>(null)
  const id = useId()
  const { asks, isKnown, role, setRole } = useRole(ticket)
  useKeys({ a: () => box.current?.focus() })
  if (obstacle)
    return (
      <div className="stack tight">
        <p className="row muted">
          <Icon name="info" /> {obstacleText(obstacle)}
        </p>
        <SwitchIdentity approval={approval} />
      </div>
    )
  const vote = async (approved: boolean) => {
    if (!approved && notes.trim() === '') {
      setProblem('Add a comment that tells the requester why you are rejecting this step.')
      box.current?.focus()
      return
    }
    if (asks && !role) {
      setProblem('Select a role for this review.')
      return
    }
    setBusy(true)
    setProblem(null)
    try {
      await run.vote({ session, step, approved, notes: notes.trim(), approval, digest, role })
      toast(approved ? 'ok' : 'bad', approved ? 'completed' : 'failed', approved ? 'Approved.' : 'Rejected.')
    } catch (e) {
      setProblem(e instanceof Error ? e.message : String(e))
    } finally {
      setBusy(false)
    }
  }
  return (
    <div className="stack tight decide">
      <div className="field">
        <label htmlFor={id}>Comment</label>
        <textarea
          id={id}
          ref={box}
          className="input"
          rows={2}
          maxLength={2000}
          placeholder="What did you check? Required if you reject."
          value={notes}
          onChange={(e) => setNotes(e.target.value)}
          aria-invalid={problem !== null}
        />
      </div>
      {asks && <RoleChoice role={role} choose={setRole} />}
      <Wrong>{problem}</Wrong>
      <div className="row decide-buttons">
        {named && (
          <span className="decide-about small muted clip">
            <UserText>{ticket}</UserText>
          </span>
        )}
        <button type="button" className="button primary grow" disabled={busy || !isKnown} onClick={() => void vote(true)}>
          <Icon name="check" /> Approve
        </button>
        <button type="button" className="button danger grow" disabled={busy || !isKnown} onClick={() => void vote(false)}>
          <Icon name="close" /> Reject
        </button>
      </div>
    </div>
  )
}
