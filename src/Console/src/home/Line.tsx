import { Link } from '@tanstack/react-router'
import type { Session } from '../api/shapes'
import { KeepEnd } from '../design/KeepEnd'
import { Environment } from '../design/Mark'
import { formatRunName, formatRunTitle } from '../executions/profiles'
import { UserText } from '../workspace/UserText'

interface Props {
  environment: string
  /** What people look for. It leads to the run. */
  name: string
  session: number
  about: string | undefined
  /** Why the line stands here. */
  children?: React.ReactNode
  /** The same as text, shown when the pointer is on the line. */
  hint?: string | undefined
  when: React.ReactNode
  /** The one next action. */
  action?: React.ReactNode
}

/** One line of the board. It is pressed anywhere, but for its action. */
export function Line({ environment, name, session, about, children, hint, when, action }: Props) {
  return (
    <li className="line">
      <Environment name={environment} />
      <Link to="/executions/$id" params={{ id: String(session) }} data-row className="line-name clip" title={hint} aria-label={name}>
        <KeepEnd>{name}</KeepEnd>
      </Link>
      <span className="line-about">
        {about && (
          <span className="line-title clip">
            <UserText>{about}</UserText>
          </span>
        )}
        {children}
      </span>
      <span className="line-when">{when}</span>
      <span className="line-action">{action}</span>
    </li>
  )
}

/** The line of a run by its ticket. */
export const RunLine = ({ run, ...line }: { run: Session } & Pick<Props, 'when' | 'action' | 'children'>) => (
  <Line environment={run.environment} name={formatRunName(run)} session={run.session_id} about={formatRunTitle(run)} {...line} />
)

/** What pressing the line does, where that is its next action: the line's own link lies over it. */
export const Pressed = ({ children }: { children: string }) => (
  <span className="button small primary" aria-hidden="true">
    {children}
  </span>
)

interface PartProps {
  title: string
  /** Whether it is the one thing that must be seen first. */
  loud?: boolean
  /** Whether its lines are short, and several stand beside each other. */
  dense?: boolean
  /** Whether there are so many lines that each is to be low. */
  many?: boolean
  /** How many there are in all. */
  count: number
  tools?: React.ReactNode
  children: React.ReactNode
}

/** One part of the board. */
export function Part({ title, loud, dense, many, count, tools, children }: PartProps) {
  return (
    <section className={`panel part ${loud ? 'loud' : ''} ${dense ? 'dense' : ''} ${many ? 'many' : ''}`} aria-label={title}>
      <header>
        <h2>{title}</h2>
        <span className="muted grow">{count.toLocaleString('en')}</span>
        {tools}
      </header>
      <ul className="lines">{children}</ul>
    </section>
  )
}
