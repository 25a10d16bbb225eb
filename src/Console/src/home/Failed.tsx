import { useState } from 'react'
import type { Session } from '../api/shapes'
import { Ago } from '../design/Time'
import { formatRunName, formatRunTitle } from '../executions/profiles'
import { UserText } from '../workspace/UserText'
import { causeOf, type Failures } from './attention'
import { Line, Part } from './Line'

interface Props {
  open: readonly Failures<Session>[]
  seen: readonly Failures<Session>[]
  see: (groups: readonly Failures<Session>[]) => void
  most: number
}

/** What failed, by runbook and reason, until it is seen or put right. */
export function Failed({ open, seen, see, most }: Props) {
  const [all, setAll] = useState(false)
  const shown = all ? [...open, ...seen] : open.slice(0, most)
  const hidden = open.length + seen.length - shown.length
  return (
    <Part
      title="Failed"
      count={open.reduce((sum, g) => sum + g.count, 0)}
      tools={
        <>
          {(hidden > 0 || all) && (
            <button type="button" className="link small" aria-expanded={all} onClick={() => setAll(!all)}>
              {all ? 'Show fewer' : open.length > shown.length ? `Show ${hidden} more` : `Show ${hidden} dismissed`}
            </button>
          )}
          {open.length > 1 && (
            <button type="button" className="button quiet small" onClick={() => see(open)}>
              Dismiss all
            </button>
          )}
        </>
      }
    >
      {shown.map((g) => (
        <FailedLine key={g.key} group={g} see={open.includes(g) ? () => see([g]) : undefined} />
      ))}
    </Part>
  )
}

function FailedLine({ group: { newest, count }, see }: { group: Failures<Session>; see: (() => void) | undefined }) {
  return (
    <Line
      environment={newest.environment}
      name={formatRunTitle(newest)}
      session={newest.session_id}
      about={count > 1 ? `${count} times` : formatRunName(newest)}
      when={<Ago at={newest.completed_at ?? newest.created_at} />}
      action={
        see ? (
          <button type="button" className="button quiet small" aria-label={`Dismiss: ${formatRunTitle(newest)}`} onClick={see}>
            Dismiss
          </button>
        ) : (
          <span className="small faint">dismissed</span>
        )
      }
    >
      <span className="line-cause tone-bad">
        {newest.recap?.label && <strong>{newest.recap.label}: </strong>}
        <UserText>{causeOf(newest)}</UserText>
      </span>
    </Line>
  )
}
