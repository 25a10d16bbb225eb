import { useQuery } from '@tanstack/react-query'
import { nameSteps } from '../api/phraseFallback'
import { get } from '../api/request'
import type { Approval, Session, SessionEvent, Step } from '../api/shapes'
import { quorumText } from '../approvals/quorum'
import { describeMissingRollback } from '../approvals/reversibility'
import { nobodyAsked } from '../approvals/right'
import { Votes } from '../approvals/Votes'
import { Command, Visible } from '../design/Command'
import { Fields } from '../design/Fields'
import { Chip, Mark } from '../design/Mark'
import { approvalLooks, lookOf, plain, sentence } from '../design/states'
import { short } from '../design/text'
import { Where } from '../design/Where'
import { listStepFields } from '../targets/reference'
import { decisionOf, passedOver } from './decision'
import { findOwnPreviews, formatHeading, hasGeneratedCommand, nameStep, withoutPreviews } from './previews'
import { Rules } from './Rules'
import { Sandbox } from './Sandbox'
import { StepPages } from './StepPages'
import { UserText } from './UserText'

/** What policy said of each step, and who agreed to it: the sheet that was shown before the start, with what became of it. */
export function Plan({ session, at, events }: { session: Session; at: number | undefined; events: readonly SessionEvent[] }) {
  return (
    <div className="plan">
      <p className="muted small">Approval mode: {plain(session.effective_approval_mode ?? session.validation_mode)}</p>
      {session.grant && <p className="muted small">Approved under {session.grant.grant_id}: <UserText>{session.grant.scope.summary ?? ''}</UserText></p>}
      <StepPages session={session} at={at}>
        {(steps, approvals) => withoutPreviews(steps).map((step) => (
          <article key={step.step_number}>
            <PlanStep session={session} step={step} approvals={approvals} events={events}>
              <h2>
                <UserText>{formatHeading(step)}</UserText>
              </h2>
            </PlanStep>
            {findOwnPreviews(steps, [step]).map((preview) => (
              <details key={preview.step_number} open={preview.state === 'awaiting_approval' || preview.state === 'failed'}>
                <summary className="small muted">Preview details</summary>
                <div className="plan-preview stack">
                  <PlanStep session={session} step={preview} approvals={approvals} events={events}>
                    <span className="small faint"><UserText>{nameStep(preview)}</UserText></span>
                  </PlanStep>
                </div>
              </details>
            ))}
          </article>
        ))}
      </StepPages>
    </div>
  )
}

interface PlanStepProps {
  session: Session
  step: Step
  approvals: readonly Approval[]
  events: readonly SessionEvent[]
  /** The heading. */
  children: React.ReactNode
}

function PlanStep({ session, step, approvals, events, children }: PlanStepProps) {
  const decided = decisionOf(events, step.step_number)
  const alone = nobodyAsked(session) && passedOver(events, step.step_number)
  const place = { ...step, hosts: (step.hosts ?? []).map((h) => h.host), host_count: step.host_counts?.total }
  const approval = approvals.findLast((a) => a.step_numbers.includes(step.step_number))
  const approvers = step.approval_policy === 'none' ? 'not required' : quorumText(approval?.quorum ?? step.approval_policy)
  return (
    <>
      <div className="row wrap">
        {children}
        <span className="grow" />
        {decided && <Verdict verdict={decided.verdict} />}
        {approval && <Mark look={lookOf(approvalLooks, approval.state)} chip />}
      </div>
      {!hasGeneratedCommand(step) && <Command command={step.command} />}
      <dl className="facts">
        {!step.ask && (
          <>
            <dt>Runs on</dt>
            <dd>
              <Where place={place} all={() => <HostNames session={session.session_id} step={step.step_number} />} />
            </dd>
          </>
        )}
        {step.when && (
          <>
            <dt>Condition</dt>
            <dd className="mono">
              <Visible>{step.when}</Visible>
            </dd>
          </>
        )}
        <Fields fields={listStepFields(step)} />
        <dt>Approval</dt>
        <dd>{alone ? <span className="tone-bad">{alone}</span> : approvers}</dd>
        {approval && <Votes approval={approval} />}
        {!!decided?.rules.length && (
          <>
            <dt>Rules</dt>
            <dd>
              <Rules rules={decided.rules.map((rule) => ({ ...rule, reason: nameSteps(rule.reason, [step, ...session.steps]) }))} showsIds />
            </dd>
          </>
        )}
        <Sandbox step={step} />
        <dt>Rollback</dt>
        <dd>{step.rollback ? <Command command={step.rollback.command} inline /> : describeMissingRollback(step)}</dd>
        {step.digest && (
          <>
            <dt>Digest</dt>
            <dd className="mono" title={step.digest}>
              {short(step.digest)}
            </dd>
          </>
        )}
      </dl>
    </>
  )
}

/** The names of all hosts of a step, fetched page by page. */
function HostNames({ session, step }: { session: number; step: number }) {
  const { data, error } = useQuery({
    queryKey: ['step-host-names', session, step],
    queryFn: async ({ signal }) => {
      const names: string[] = []
      let cursor: string | undefined
      do {
        const page = await get('/api/v1/executions/{id}/steps/{step}/hosts', { params: { path: { id: session, step }, query: { limit: 200, cursor } }, signal })
        names.push(...page.items.map((h) => h.host))
        cursor = page.next_cursor ?? undefined
      } while (cursor)
      return names.join(', ')
    },
    staleTime: Infinity,
  })
  return data ?? error?.message ?? 'Loading…'
}

export function Verdict({ verdict }: { verdict: string }) {
  if (verdict === 'allow') return <Chip>Allowed</Chip>
  if (verdict === 'deny') return <Chip tone="bad">Denied</Chip>
  return <Chip tone="wait">{verdict === 'require_approval' ? 'Requires approval' : sentence(verdict)}</Chip>
}
