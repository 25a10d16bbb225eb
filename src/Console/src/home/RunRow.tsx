import { Link } from '@tanstack/react-router'
import type { Session } from '../api/shapes'
import { Environment, Mark } from '../design/Mark'
import { runLook } from '../design/states'
import { Ago } from '../design/Time'
import { LastWords } from '../executions/LastWords'
import { formatRunName, formatRunTitle } from '../executions/profiles'
import { UserText } from '../workspace/UserText'
import { outcomeLook } from '../design/outcomes'

/** A run in a list of the first page: how it stands, and of a failure where and why. */
export function RunRow({ run }: { run: Session }) {
  const wentWrong = run.state === 'failed' || run.failure != null
  return (
    <li>
      <Link to="/executions/$id" params={{ id: String(run.session_id) }} data-row className="need">
        <span className="need-what">
          <Mark look={outcomeLook(run) ?? runLook(run)} />
        </span>
        <About ticket={formatRunName(run)} title={<UserText>{formatRunTitle(run)}</UserText>}>
          {wentWrong && <LastWords session={run} />}
        </About>
        <Environment name={run.environment} />
        <span className="need-when muted">
          <Ago at={run.completed_at ?? run.created_at} />
        </span>
      </Link>
    </li>
  )
}

/** What a row is about: its ticket first, for that is what people look for. */
export function About({ ticket, title, children }: { ticket: string; title: React.ReactNode; children?: React.ReactNode }) {
  return (
    <span className="need-about">
      <strong>
        <UserText>{ticket}</UserText>
      </strong>{' '}
      <span className="muted">{title}</span>
      {children}
    </span>
  )
}
