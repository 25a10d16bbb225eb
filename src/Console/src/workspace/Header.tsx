import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { live, openQuestion } from '../api/queries'
import type { Session, Why } from '../api/shapes'
import { Chip, Environment, Mark } from '../design/Mark'
import { blockedLook, needsAnswer, runLook } from '../design/states'
import { Ago } from '../design/Time'
import { formatProfile, formatRunTitle, isGeneratedTicket } from '../executions/profiles'
import { Actions } from './Actions'
import { Asker } from './Asker'
import { Cause } from './Cause'
import { failedStep, hasError } from './failure'
import { LeaseGaps } from './LeaseGaps'
import { describeNextStep } from './nextStep'
import type { SessionStream } from './stream'
import { TicketLink } from './TicketLink'
import { Tools } from './Tools'
import { UserText } from './UserText'
import { outcomeLook } from '../design/outcomes'

interface HeaderProps {
  session: Session
  stream: SessionStream
  /** Whether an earlier moment is shown. It has no actions, because they would act on the present. */
  isPast: boolean
  wait: Why | undefined
  comments: number
  onError: () => void
  onComment: (() => void) | undefined
}

/** The runbook's name, the run's state with its cause, and the next action. */
export function Header({ session, stream, isPast, wait, comments, onError, onComment }: HeaderProps): ReactNode {
  const isAsking = !isPast && !!openQuestion(session)
  const look = wait?.locks.length ? blockedLook(session.state) : isAsking ? needsAnswer : runLook(session)
  const outcome = outcomeLook(session)
  const isInReview = !isPast && session.state === 'waiting_for_approval'
  const nextStep = isPast ? undefined : describeNextStep(session)
  const hasFault = session.reason === 'rollback_failed' || hasError(failedStep(session))
  const isOffline = live(session) && stream.state !== 'ended' && stream.state !== 'live'
  return (
    <header className={isInReview ? 'workspace-header in-review' : 'workspace-header'}>
      <div className="run-line">
        <h1><Title session={session} /></h1>
        <Mark look={look} chip />
        {outcome && outcome.word !== look.word && <span className="run-outcome" title={session.recap?.result ?? undefined}><Mark look={outcome} /></span>}
        {!isPast && (
          <div className="run-actions">
            {isOffline && <Chip tone="wait" icon="offline">{stream.state === 'connecting' ? 'Connecting…' : 'Reconnecting…'}</Chip>}
            <Actions session={session} wait={wait} />
          </div>
        )}
      </div>
      <div className="facts-line">
        <Environment name={session.environment} profile={formatProfile(session.environment_profile)} />
        {!isGeneratedTicket(session.ticket_id) && <TicketLink ticket={session.ticket_id} />}
        <span className="muted">
          Run {session.session_id} by <Asker session={session} linked />, <Ago at={session.created_at} />
        </span>
        {!isPast && <Tools session={session} comments={comments} onComment={onComment} />}
      </div>
      {!isInReview && (
        <div className={nextStep ? `run-status note tone-${hasFault ? 'bad' : look.tone}` : 'run-status'}>
          <Cause session={session} stream={stream} past={isPast} wait={wait} onError={onError} />
          {session.takeover_warning && <p><strong>{session.takeover_warning}</strong></p>}
          {nextStep && <p><strong>Next:</strong> {nextStep}</p>}
        </div>
      )}
      {!isPast && <LeaseGaps session={session} />}
    </header>
  )
}

function Title({ session }: { session: Session }) {
  const title = <UserText>{formatRunTitle(session)}</UserText>
  // Commands and undo runs have no saved runbook.
  if (session.runbook_id === 'command' || session.runbook_id === 'undo') return title
  return <Link to="/runbooks/$id" params={{ id: session.runbook_id }} search={{ version: session.runbook_version }}>{title}</Link>
}
