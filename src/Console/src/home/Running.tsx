import { Link } from '@tanstack/react-router'
import type { Session } from '../api/shapes'
import { lookOf, sessionLooks } from '../design/states'
import { Elapsed } from '../design/Time'
import { Progress } from '../executions/Progress'
import { formatStartTime } from '../grants/grantText'
import { Part, RunLine } from './Line'

interface Props {
  runs: readonly Session[]
  /** Live runs that were not asked for. */
  more: number
  most: number
}

/** Runs that go on by themselves. */
export function Running({ runs, more, most }: Props) {
  const all = runs.length + more
  return (
    <Part
      title="Running"
      dense
      count={all}
      tools={
        all > most && (
          <Link to="/executions" search={{ state: 'executing' }} className="small">
            View all
          </Link>
        )
      }
    >
      {runs.slice(0, most).map((r) => (
        <RunLine key={r.session_id} run={r} when={<Elapsed from={r.started_at ?? r.created_at} rough />} action={r.progress && <Progress progress={r.progress} />}>
          {r.scheduled_for && <span className="line-cause">starts {formatStartTime(r.scheduled_for)}</span>}
          {r.state !== 'executing' && !r.scheduled_for && <span className="line-cause tone-hold">{lookOf(sessionLooks, r.state).word.toLowerCase()}</span>}
        </RunLine>
      ))}
    </Part>
  )
}
