import { removeCliHint } from '../api/phraseFallback'
import { live, openQuestion } from '../api/queries'
import type { Session, Why } from '../api/shapes'
import { count } from '../design/text'
import { Countdown } from '../design/Time'
import { formatWindow } from '../grants/grantText'
import { PersonName } from '../people/names'
import { failedStep, hasError } from './failure'
import { Holder } from './Holder'
import { JumpToError } from './JumpToError'
import { Outcome } from './Outcome'
import { Pace } from './Pace'
import { PausedBy } from './PausedBy'
import { countOwnSteps } from './previews'
import type { SessionStream } from './stream'
import { UserText } from './UserText'
import { asSentence } from '../api/request'

interface Props {
  session: Session
  stream: SessionStream
  /** Whether a past moment is shown. */
  past: boolean
  wait: Why | undefined
  onError: () => void
}

/** Why the run stands as it does: what went wrong, whom or what it waits for, or the step that it is at. */
export function Cause({ session, stream, past, wait, onError }: Props) {
  const failed = failedStep(session)
  if (session.state === 'completed') return <p className="outcome muted">{session.detail ? <UserText>{session.detail}</UserText> : done(session)}</p>
  if (session.scheduled_for && session.origin?.window && !wait)
    return <p className="outcome">Starts <strong>{formatWindow(session.origin.window)}</strong>, after repeating its checks and previews.</p>
  // What it asks stands below.
  if (!past && !failed && openQuestion(session)) return <Pace session={session} />
  if (!live(session) || session.state === 'rollback' || (session.state === 'paused' && session.reason && (failed || past)))
    return (
      <p className="outcome">
        <Outcome session={session} stream={stream} />
        {hasError(failed) && <JumpToError onClick={onError} />}
        {session.state === 'paused' && session.reason === 'rollback_failed' && session.detail && (
          <strong className="stack">
            <UserText>{asSentence(removeCliHint(session.detail))}</UserText>
          </strong>
        )}
      </p>
    )
  if (session.state === 'paused')
    return (
      <p className="outcome tone-hold">
        <PausedBy session={session} />
      </p>
    )
  if (wait)
    return (
      <p className="outcome tone-hold">
        {wait.locks[0] ? <Holder lock={wait.locks[0]} /> : `Waiting for ${wait.waiting_for}`}
        {wait.queue_position !== null && `, position ${wait.queue_position} in the queue`}
        {wait.next_try_at && (
          <>
            , retrying in <Countdown to={wait.next_try_at} />
          </>
        )}
      </p>
    )
  if (!past && session.stopping)
    return (
      <p className="outcome tone-hold">
        Stopping: <UserText>{session.stopping.effect}</UserText>. Requested{' '}
        {session.stopped_by && (
          <>
            by <PersonName subject={session.stopped_by} />
          </>
        )}
        : <UserText>{session.stopping.reason}</UserText>
      </p>
    )
  return past ? <span className="outcome" /> : <Pace session={session} />
}

const done = (session: Session): string => {
  const [ran, skipped] = [countOwnSteps(session, 'succeeded'), countOwnSteps(session, 'skipped')]
  if (ran === 1 && countOwnSteps(session) === 1) return 'Succeeded'
  return `${count(ran, 'step')} succeeded${skipped > 0 ? `, ${skipped} skipped` : ''}`
}
