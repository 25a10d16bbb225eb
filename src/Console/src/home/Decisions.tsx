import { Link } from '@tanstack/react-router'
import { isUndone, openQuestion, usePaused } from '../api/queries'
import { useMe } from '../api/session'
import type { ApprovalItem, BreakGlass, Session } from '../api/shapes'
import type { PolicyProposal, UserProposal } from '../api/wire'
import { Command, formatAsTyped } from '../design/Command'
import { Chip } from '../design/Mark'
import { commandLine, count } from '../design/text'
import { Ago, Countdown } from '../design/Time'
import { formatRunName, formatRunTitle } from '../executions/profiles'
import { PersonName, useNames } from '../people/names'
import { Asker } from '../workspace/Asker'
import { askerOf, sourceNames } from '../workspace/origin'
import { UserText } from '../workspace/UserText'
import { byEnvironment } from './attention'
import { Line, Part, Pressed, RunLine } from './Line'
import { useCommandsOf } from './useBoard'

interface Props {
  /** Those that this person may decide. */
  approvals: readonly ApprovalItem[]
  /** Runs that ask something. */
  questions: readonly Session[]
  glass: readonly BreakGlass[]
  /** Changes of policy that this person may accept. */
  policies: readonly PolicyProposal[]
  /** Changes to users that this person may accept. */
  users: readonly UserProposal[]
}

const most = 100
/** So many have two lines each. */
const few = 8

/** Lists the requests that this person can decide, with their commands, requester and reason. */
export function Decisions({ approvals, questions, glass, policies, users }: Props) {
  const shown = approvals.slice(0, most)
  const known = useCommandsOf(shown)
  const lines = [
    ...shown.map((a) => ({ environment: a.environment, line: <DecisionLine key={a.approval_id} item={a} commands={known.get(a.approval_id)?.commands ?? []} /> })),
    ...questions.map((q) => ({ environment: q.environment, line: <QuestionLine key={q.session_id} run={q} /> })),
  ].sort(byEnvironment)
  return (
    <Part
      title="Action required"
      loud
      many={lines.length > few}
      count={approvals.length + questions.length + glass.length + policies.length + users.length}
      tools={
        approvals.length > most && (
          <Link to="/approvals" className="small">
            View all {approvals.length}
          </Link>
        )
      }
    >
      {glass.map((g) => (
        <GlassLine key={g.break_glass_id} glass={g} />
      ))}
      {policies.map((p) => (
        <ProposalLine key={p.proposal_id} proposal={p} kind="policy" />
      ))}
      {users.map((p) => (
        <ProposalLine key={p.proposal_id} proposal={p} kind="user" />
      ))}
      {lines.map((l) => l.line)}
    </Part>
  )
}

function DecisionLine({ item, commands }: { item: ApprovalItem; commands: ApprovalItem['commands'] }) {
  const { source, name } = askerOf(item, useNames())
  const [first] = commands
  return (
    <Line
      environment={item.environment}
      name={formatRunName(item)}
      session={item.session_id}
      about={formatRunTitle(item)}
      hint={commands.map(commandLine).join('\n')}
      when={
        item.expires_at && (
          <span className={item.seconds_left < 120 ? 'tone-bad' : 'tone-wait'}>
            <strong>
              <Countdown to={item.expires_at} />
            </strong>{' '}
            left
          </span>
        )
      }
      action={<Pressed>Review</Pressed>}
    >
      <span className="line-cause">
        by {source !== 'person' && `${sourceNames[source]} `}
        <UserText>{name}</UserText>
        {item.origin?.reason && (
          <>
            : “<UserText>{item.origin.reason}</UserText>”
          </>
        )}
      </span>
      {first && (
        <span className="line-command clip">
          <Command command={formatAsTyped(item.runbook_id, first).trim().replaceAll(/\n\s*/g, ' ⏎ ')} inline />
          {commands.length > 1 && <span className="faint"> and {count(commands.length - 1, 'more command')}</span>}
        </span>
      )}
    </Line>
  )
}

function QuestionLine({ run }: { run: Session }) {
  const step = openQuestion(run)
  const paused = usePaused(run).data
  return (
    <RunLine
      run={run}
      when={<Ago at={paused?.at ?? run.created_at} />}
      action={<Pressed>Answer</Pressed>}
    >
      <span className="line-cause">
        by <Asker session={run} />
      </span>
      {step && (
        <span className="line-command clip">
          Question{step.ask?.by && ` for ${step.ask.by}`}{isUndone(step) && ' (rollback)'}: <UserText>{step.name}</UserText>
        </span>
      )}
    </RunLine>
  )
}

/** Emergency access to confirm, or to look at afterwards. */
function GlassLine({ glass }: { glass: BreakGlass }) {
  const asked = glass.state === 'requested'
  return (
    <li className="line">
      <Chip tone="bad" icon="glass">
        access
      </Chip>
      <Link to="/break-glass" data-row className="line-name clip">
        <UserText>{glass.ticket_id}</UserText>
      </Link>
      <span className="line-about">
        <span className="line-title clip tone-bad">{glass.session_id ? 'Emergency change' : 'Break-glass'}</span>
        <span className="line-cause">
          <PersonName subject={glass.requested_by} />: “<UserText>{glass.reason}</UserText>”
        </span>
      </span>
      <span className="line-when">{asked ? <Countdown to={glass.expires_at} /> : <Ago at={glass.expires_at} />}</span>
      <span className="line-action">
        <Pressed>{asked ? 'Confirm' : 'Review'}</Pressed>
      </span>
    </li>
  )
}

const proposalKinds = { policy: { icon: 'policy', to: '/policy', page: 'Policy' }, user: { icon: 'person', to: '/people', page: 'People' } } as const

/** A change that another admin proposed. */
const ProposalLine = ({ proposal, kind }: { proposal: PolicyProposal | UserProposal; kind: keyof typeof proposalKinds }) => (
  <li className="line">
    <Chip tone="wait" icon={proposalKinds[kind].icon}>
      {kind}
    </Chip>
    <Link to={proposalKinds[kind].to} data-row className="line-name clip">
      {proposalKinds[kind].page}
    </Link>
    <span className="line-about">
      <span className="line-title clip">A {kind} change requires approval from a second admin</span>
      <span className="line-cause">
        <PersonName subject={proposal.proposed_by} />: “<UserText>{proposal.reason}</UserText>”
      </span>
    </span>
    <span className="line-when">
      <Ago at={proposal.proposed_at} />
    </span>
    <span className="line-action">
      <Pressed>Review</Pressed>
    </span>
  </li>
)

/** Break-glass that this person has to do something about. */
export function useGlassFor(all: readonly BreakGlass[]): BreakGlass[] {
  const me = useMe()
  return all.filter((g) => (g.state === 'requested' && me.can('admin') && g.requested_by !== me.subject) || (g.state === 'expired' && !!g.confirmed_at && me.can('auditor')))
}
