import { Link } from '@tanstack/react-router'
import type { ApprovalItem, BreakGlass } from '../api/shapes'
import { useMe } from '../api/session'
import type { ApprovalVote } from '../api/wire'
import { Icon } from '../design/Icon'
import { Chip, Environment, Mark, Note } from '../design/Mark'
import { approvalLooks, lookOf } from '../design/states'
import { short } from '../design/text'
import { Ago, Countdown } from '../design/Time'
import { People } from '../workspace/People'
import { UserText } from '../workspace/UserText'
import { Asked } from './Asked'
import { AskedBy } from './AskedBy'
import { ConfidenceHint } from './ConfidenceHint'
import { Decide } from './Decide'
import { Findings } from './Findings'
import { quorumProgress, quorumText } from './quorum'
import { Notes, Voter } from './Votes'

interface Props {
  item: ApprovalItem
  /** Whether it is still open. */
  open: boolean
  /** In force for the ticket now. */
  glass: BreakGlass | undefined
}

/** One request for approval with everything that the decision rests on. */
export function ApprovalCard({ item, open, glass }: Props) {
  const isGlass = glass !== undefined || item.votes.some((v) => v.break_glass)
  const look = `${item.eligible && open ? 'mine' : ''} ${isGlass ? 'glass' : ''}`
  return (
    <article className={`panel inbox-item approval-card ${look}`} data-approval={item.approval_id}>
      <div className="row wrap">
        <Link to="/executions/$id" params={{ id: String(item.session_id) }} data-row className="inbox-ticket">
          <UserText>{item.ticket_id}</UserText>
        </Link>
        <span className="muted grow">
          <bdi>
            <UserText>{item.title}</UserText>
          </bdi>
        </span>
        {isGlass && (
          <Chip tone="bad" icon="glass">
            Break-glass
          </Chip>
        )}
        <Environment name={item.environment} />
        {item.blast_radius !== 'low' && <Chip tone={item.blast_radius === 'high' ? 'bad' : 'wait'}>{item.blast_radius} blast radius</Chip>}
        {open && item.expires_at ? (
          <span className={`row ${item.seconds_left < 120 ? 'tone-bad' : 'tone-wait'}`} title="Time left to approve or reject">
            <Icon name="clock" size={14} />
            <strong>
              <Countdown to={item.expires_at} />
            </strong>
          </span>
        ) : (
          <Mark look={lookOf(approvalLooks, item.state)} chip />
        )}
      </div>
      {open && glass && <UnderGlass glass={glass} eligible={item.eligible} />}
      <AskedBy item={item} />
      <div className="stack asked">
        <Asked item={item} />
        <Findings item={item} />
        <Rules item={item} open={open} />
        {!open && item.votes.map((v) => <Vote key={v.by} quorum={item.quorum} vote={v} />)}
        {open && (
          <Decide
            session={item.session_id}
            step={item.step_numbers[0]!}
            approval={item.approval_id}
            digest={item.digest}
            obstacle={item.eligible ? null : (item.ineligible_reason ?? 'not_eligible')}
            ticket={item.ticket_id}
            named
          />
        )}
      </div>
    </article>
  )
}

export function UnderGlass({ glass, eligible }: { glass: BreakGlass; eligible: boolean }) {
  const me = useMe()
  // An administrator who is an approver too chooses the role.
  const standsIn = eligible && me.can('admin') && !me.can('approver')
  return (
    <Note tone="bad" icon="glass">
      <strong>
        Break-glass access is active for this ticket (<Countdown to={glass.expires_at} /> left).
      </strong>{' '}
      {standsIn
        ? 'You are overriding the usual approvers. Your decision will be flagged for audit.'
        : 'Admins can approve or reject this step without the usual approvers.'}
      <p className="muted">
        <UserText>{glass.requested_by}</UserText>
        {glass.confirmed_by && <> and <UserText>{glass.confirmed_by}</UserText></>}: <UserText>{glass.reason}</UserText>
      </p>
    </Note>
  )
}

/** Which rules ask for people, and whose votes it takes. */
function Rules({ item, open }: { item: ApprovalItem; open: boolean }) {
  return (
    <dl className="facts">
      {item.rules.length > 0 && (
        <>
          <dt>Rules</dt>
          <dd>
            {item.rules.map((r) => (
              <div key={r.id + r.reason}>{r.reason}</div>
            ))}
            <ConfidenceHint rules={item.rules} />
          </dd>
        </>
      )}
      <dt>Requires</dt>
      <dd>
        {quorumText(item.quorum)} <span className="muted">({quorumProgress(item.quorum, item.votes)})</span>
        {open && item.may_decide.length > 0 && <span className="muted">: <People names={item.may_decide} /></span>}
      </dd>
      <dt>Digest</dt>
      <dd className="mono" title={`${item.digest}. This approval becomes invalid if the command, its targets or its rollback change.`}>
        {short(item.digest)}
      </dd>
    </dl>
  )
}

function Vote({ quorum, vote }: { quorum: string; vote: ApprovalVote }) {
  return (
    <p className="small">
      {vote.approved ? 'Approved' : 'Rejected'} <Ago at={vote.at} /> by <Voter quorum={quorum} vote={vote} />
      <Notes vote={vote} />
    </p>
  )
}
