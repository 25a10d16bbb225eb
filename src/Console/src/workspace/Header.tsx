import { Link } from '@tanstack/react-router'
import { live, openQuestion, useUsual, useWorkers } from '../api/queries'
import type { Session, Why } from '../api/shapes'
import { Icon } from '../design/Icon'
import { Chip, Environment, Mark } from '../design/Mark'
import { blockedLook, lookOf, needsAnswer, runLook, workerLooks } from '../design/states'
import { duration } from '../design/text'
import { Ago } from '../design/Time'
import { formatProfile } from '../executions/profiles'
import { Actions } from './Actions'
import { Asker } from './Asker'
import { Cause } from './Cause'
import { GivenInputs } from './GivenInputs'
import { LeaseGaps } from './LeaseGaps'
import type { SessionStream } from './stream'
import { TicketLink } from './TicketLink'
import { Took } from './Took'
import { Tools } from './Tools'
import { UserText } from './UserText'

interface Props {
  session: Session
  stream: SessionStream
  /** The time of the moment that is shown; undefined for the present. */
  then: string | undefined
  /** What it waits for, when it should go on and does not. */
  wait: Why | undefined
  /** How many comments there are. */
  comments: number
  onError: () => void
  /** Absent where comments are not shown. */
  onComment: (() => void) | undefined
}

// It has a line of its own on a telephone.
const longTicket = 18

/** How the run stands and why, with what to do next; below it what runs, for whom and where. A past moment has no actions: they would act on the present. */
export function Header({ session, stream, then, wait, comments, onError, onComment }: Props) {
  // An open request for approval tells it in full.
  const reason = then === undefined && session.state === 'waiting_for_approval' ? null : session.origin?.reason
  const look = wait?.locks.length ? blockedLook(session.state) : then === undefined && openQuestion(session) ? needsAnswer : runLook(session)
  return (
    <header className={`workspace-header tone-line-${look.tone}`}>
      <div className="run-line">
        <Mark look={look} chip />
        <h1 className={session.ticket_id.length > longTicket ? 'ticket long' : 'ticket'}>
          <TicketLink ticket={session.ticket_id} />
        </h1>
        <Cause session={session} stream={stream} past={then !== undefined} wait={wait} onError={onError} />
        {then === undefined && (
          <div className="run-actions">
            <Connection stream={stream} ended={!live(session)} />
            <Actions session={session} wait={wait} />
          </div>
        )}
      </div>
      <div className="facts-line">
        <Environment name={session.environment} profile={formatProfile(session.environment_profile)} />
        <Link to="/runbooks/$id" params={{ id: session.runbook_id }} search={{ version: session.runbook_version }} className="title" title={`${session.runbook_id} v${session.runbook_version}`}>
          <UserText>{session.title ?? session.runbook_id}</UserText>
        </Link>
        <span className="muted asked" title={reason ?? undefined}>
          run {session.session_id} by <Asker session={session} linked />, <Ago at={session.created_at} />
          {reason && (
            <>
              : “<UserText>{reason}</UserText>”
            </>
          )}
        </span>
        <Time session={session} then={then} />
        <WorkerHealth session={session} present={then === undefined} />
        <GivenInputs session={session} />
        {then === undefined && <Tools session={session} comments={comments} onComment={onComment} />}
      </div>
      {then === undefined && <LeaseGaps session={session} />}
    </header>
  )
}

function Time({ session, then }: { session: Session; then: string | undefined }) {
  const usual = useUsual(session.runbook_id).data
  return (
    <span className="muted row">
      <Icon name="clock" size={14} />
      <Took session={session} then={then} />
      {!live(session) && usual?.ms != null && usual.runs > 1 && (
        <span className="faint" title={`Median of the last ${usual.runs} completed runs`}>
          usually {duration(usual.ms)}
        </span>
      )}
    </span>
  )
}

/** The worker, and in the present how it is. */
function WorkerHealth({ session, present }: { session: Session; present: boolean }) {
  const workers = useWorkers().data?.items
  if (!session.worker_id) return <span className="faint">{session.transport_channel === 'in_process' ? 'runs on the API server' : 'no worker yet'}</span>
  const worker = workers?.find((w) => w.worker_id === session.worker_id)
  const look = present && worker && lookOf(workerLooks, worker.state)
  return (
    <Link to="/workers" className="row">
      {look && (
        <span className={`tone-${look.tone}`} title={`Worker status: ${look.word.toLowerCase()}`}>
          <Icon name={look.icon} size={14} />
        </span>
      )}
      {session.worker_id}
      {look && (['offline', 'errored'].includes(worker.state) ? <span className="tone-bad">{look.word.toLowerCase()}</span> : !worker.transport && <span className="tone-bad">not connected</span>)}
    </Link>
  )
}

/** Says when what is shown may be old. */
function Connection({ stream, ended }: { stream: SessionStream; ended: boolean }) {
  if (ended || stream.state === 'ended' || stream.state === 'live') return null
  return (
    <Chip tone="wait" icon="offline">
      {stream.state === 'connecting' ? 'Connecting…' : 'Reconnecting…'}
    </Chip>
  )
}
