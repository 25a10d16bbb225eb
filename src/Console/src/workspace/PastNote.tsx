import { getRouteApi } from '@tanstack/react-router'
import type { Session } from '../api/shapes'
import { Note } from '../design/Mark'
import { lookOf, sessionLooks } from '../design/states'
import { timeOfDay } from '../design/Time'
import type { Moment } from './moment'

const route = getRouteApi('/executions/$id')

interface Props {
  at: number
  past: Moment | undefined
  now: Session
  /** Why there is no such moment: the present is shown then. */
  problem: string | undefined
  /** Whether the open tab shows the whole run in spite of it. */
  whole: boolean
}

/** Says that the page shows the past, which part of it does not, and leads back. */
export function PastNote({ at, past, now, problem, whole }: Props) {
  const navigate = route.useNavigate()
  const go = (event: number | undefined) => void navigate({ search: (s) => ({ ...s, at: event, line: undefined }), replace: true })
  return (
    <div className="past">
      <Note tone={problem ? 'bad' : 'hold'} icon={problem ? 'failed' : 'clock'}>
        <div className="row wrap">
          <span className="grow">
            {problem ? (
              `${problem} Showing the current state of the run.`
            ) : (
              <>
                <strong>Viewing the run as of event {at}</strong>
                {past?.time && `, at ${timeOfDay(past.time).slice(0, 8)}`}. Current state: {lookOf(sessionLooks, now.state).word.toLowerCase()}.
                {whole && ' The Events and Evidence tabs always cover the whole run.'}
              </>
            )}
          </span>
          {!problem && (
            <>
              <button type="button" className="button small" disabled={at <= 1} onClick={() => go(at - 1)}>
                Previous event
              </button>
              <button type="button" className="button small" disabled={at >= now.last_event_seq} onClick={() => go(at + 1)}>
                Next event
              </button>
            </>
          )}
          <button type="button" className="button small" onClick={() => go(undefined)}>
            Back to latest
          </button>
        </div>
      </Note>
    </div>
  )
}
