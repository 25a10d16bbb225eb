import { useApprovals, useAskedSteps } from '../api/queries'
import { useMe } from '../api/session'
import type { Rule } from '../api/request'
import type { Approval, ApprovalItem, Session } from '../api/shapes'
import { UnderGlass } from '../approvals/ApprovalCard'
import { AskedDetails } from '../approvals/Asked'
import { AskedCommands } from '../approvals/AskedSteps'
import { ConfidenceHint } from '../approvals/ConfidenceHint'
import { Decide } from '../approvals/Decide'
import { glassFor, useBreakGlass } from '../approvals/glass'
import { quorumProgress, quorumText } from '../approvals/quorum'
import { stepNumbers } from '../approvals/steps'
import { Votes } from '../approvals/Votes'
import { Copy } from '../design/Copy'
import { Icon } from '../design/Icon'
import { Chip, Wrong } from '../design/Mark'
import { short } from '../design/text'
import { Countdown } from '../design/Time'
import { askerOf } from './origin'
import { RunPeople } from '../people/RunPeople'
import { People } from './People'
import { UserText } from './UserText'

/** Everything that a decision rests on, above the fold: what exactly runs, on what, why somebody is asked, who may answer and until when. */
export function ApprovalBanner({ session, approval }: { session: Session; approval: Approval }) {
  const me = useMe()
  const item = useApprovals().data?.items.find((i) => i.approval_id === approval.approval_id)
  const steps = session.steps.filter((s) => approval.step_numbers.includes(s.step_number))
  const { data: asked, error } = useAskedSteps(session.session_id, approval.approval_id)
  const glass = glassFor(useBreakGlass().data?.items, session.ticket_id)
  return (
    <section className="approval" aria-label="Approval" data-approval={approval.approval_id}>
      <div className="row wrap">
        <Icon name="waiting" size={18} />
        <h2>
          {steps.length === 1 && !approval.covers ? (
            <>
              Step {steps[0]!.step_number} requires approval: <UserText>{steps[0]!.name}</UserText>
            </>
          ) : (
            `${coveredText(approval)} require approval`
          )}
        </h2>
        {approval.expires_at && (
          <span className="countdown" title="Time left before the request is escalated to other approvers">
            <Icon name="clock" size={14} /> <Countdown to={approval.expires_at} /> left
          </span>
        )}
      </div>
      <div className="approval-body">
        <div className="stack">
          {glass && <UnderGlass glass={glass} eligible={!!item?.eligible} />}
          {asked ? <AskedCommands item={asked} isNamed={false} /> : error ? <Wrong>{`Could not load the steps to approve: ${error.message}`}</Wrong> : <p className="muted">Loading…</p>}
        </div>
        <div className="stack approval-details">
          {asked && <AskedDetails item={asked} />}
          {session.origin?.reason && (
            <p>
              <UserText>{askerOf(session).name}</UserText>: “<UserText>{session.origin.reason}</UserText>”
            </p>
          )}
          <Grounds item={item} steps={steps} rules={item?.rules ?? []} digest={approval.digest} />
        </div>
        <div className="stack">
          <Quorum session={session.session_id} approval={approval} item={item} />
        </div>
        <div className="stack">
          {/* Nobody decides about what is not on the page yet. */}
          {asked && (
            <Decide
              session={session.session_id}
              step={approval.step_numbers[0]!}
              approval={approval.approval_id}
              digest={approval.digest}
              ticket={session.ticket_id}
              obstacle={item ? (item.eligible ? null : (item.ineligible_reason ?? 'not_eligible')) : me.can('approver') ? null : 'forbidden'}
            />
          )}
        </div>
      </div>
    </section>
  )
}

function coveredText({ covers, step_numbers: numbers }: Approval): string {
  if (!covers) return `Steps ${stepNumbers(numbers)}`
  return covers.count === covers.last - covers.first + 1 ? `Steps ${covers.first} to ${covers.last}` : `${covers.count} steps from ${covers.first} to ${covers.last}`
}

interface GroundsProps {
  item: ApprovalItem | undefined
  steps: Session['steps']
  rules: Rule[]
  digest: string
}

function Grounds({ item, steps, rules, digest }: GroundsProps) {
  const blast = item?.blast_radius ?? steps[0]?.blast_radius ?? 'low'
  return (
    <dl className="facts">
      <dt>Blast radius</dt>
      <dd className="row wrap">
        <Chip tone={blast === 'high' ? 'bad' : blast === 'medium' ? 'wait' : 'calm'}>{blast}</Chip>
        {steps.some((s) => s.critical) && <span className="muted">(marked critical in the runbook)</span>}
        {steps.some((s) => s.destructive) && <Chip tone="bad">destructive</Chip>}
        {steps.some((s) => s.irreversible) && (
          <Chip tone="bad" icon="noReturn">
            irreversible
          </Chip>
        )}
      </dd>
      {rules.length > 0 && (
        <>
          <dt>Rules</dt>
          <dd>
            {rules.map((r) => (
              <div key={r.id}>
                {r.reason} <span className="faint mono">{r.id}</span>
              </div>
            ))}
            <ConfidenceHint rules={rules} />
          </dd>
        </>
      )}
      <dt>Digest</dt>
      <dd className="row">
        <span className="mono" title={`${digest}. This approval becomes invalid if the command, targets, sandbox, credentials, rollback or versions change.`}>
          {short(digest)}
        </span>
        <Copy text={digest} label="Copy full digest" />
      </dd>
    </dl>
  )
}

function Quorum({ session, approval, item }: { session: number; approval: Approval; item: ApprovalItem | undefined }) {
  return (
    <dl className="facts">
      <dt>Requires</dt>
      <dd>
        {quorumText(approval.quorum)} <span className="muted">({quorumProgress(approval.quorum, approval.votes)})</span>
      </dd>
      <Votes approval={approval} />
      {item && item.may_decide.length > 0 && (
        <>
          <dt>Approvers</dt>
          <dd>
            <People names={item.may_decide} />
            <RunPeople session={session} />
          </dd>
        </>
      )}
    </dl>
  )
}
