import { useEffect, useRef } from 'react'
import type { Problem } from '../api/request'
import { Note } from '../design/Mark'
import { Sheet } from '../executions/Sheet'
import type { useDraftPlan } from './useCheck'
import '../executions/sessions.css'

interface Props {
  plan: ReturnType<typeof useDraftPlan>
  profiles: readonly string[]
  profile: string
  onProfile: (profile: string) => void
  isValid: boolean
  /** The step that the reader is at in the text. */
  at?: number | undefined
  onGo?: ((step: number) => void) | undefined
}

/** The plan of the text as it stands: commands, policy and approvals in each environment, before anything is stored. */
export function WouldRun({ plan, profiles, profile, onProfile, isValid, at, onGo }: Props) {
  const place = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const [frame, step] = [place.current, place.current?.querySelector<HTMLElement>('[aria-current]')]
    // Only within its own frame: the page must not jump under somebody who types.
    if (frame && step) frame.scrollTop = step.offsetTop - frame.offsetTop - 40
  }, [at])
  return (
    <div className="stack would-run" aria-busy={plan.isFetching} ref={place}>
      <label className="row small muted">
        Environment
        <select className="input narrow" value={profile} onChange={(e) => onProfile(e.target.value)}>
          {profiles.map((p) => (
            <option key={p}>{p}</option>
          ))}
        </select>
      </label>
      {!isValid && <p className="muted small">The plan appears when the runbook is valid.</p>}
      {isValid && plan.error && (
        <Note tone="wait" icon="waiting">
          {plan.error.message}
          <ul>
            {Object.entries((plan.error as Problem).errors ?? {}).map(([field, messages]) => (
              <li key={field}>
                {field}: {messages.join(', ')}
              </li>
            ))}
          </ul>
        </Note>
      )}
      {isValid && plan.data && !plan.error && <Sheet preview={plan.data} at={at} onGo={onGo} />}
    </div>
  )
}
