import { Fragment, useEffect, useRef } from 'react'
import { isExcerpt } from '../api/brief'
import { live, openQuestion } from '../api/queries'
import type { Approval, Session, SessionEvent, Step } from '../api/shapes'
import { quorumText } from '../approvals/quorum'
import { isIrreversible, relabelRollback } from '../approvals/reversibility'
import { nobodyAsked, voteRight } from '../approvals/right'
import { Votes } from '../approvals/Votes'
import { Command, Visible } from '../design/Command'
import { Fields } from '../design/Fields'
import { Icon } from '../design/Icon'
import { Mark } from '../design/Mark'
import { hostResultLook, notRun, partlyDone, plain, stepLook, stepNeedsAnswer, undoProblem } from '../design/states'
import { count, duration } from '../design/text'
import { Elapsed } from '../design/Time'
import { otherTargets, rolloutText, Where } from '../design/Where'
import { useNames } from '../people/names'
import { listStepFields } from '../targets/reference'
import { countAttempts } from './attempts'
import { ItemsDone, StepItems } from './StepItems'
import { decisionOf, passedOver } from './decision'
import { countStepHosts, totalOf } from './hosts'
import { KeptFiles } from './KeptFiles'
import { findOwnPreviews, findPreviews, hasGeneratedCommand, nameStep, withoutPreviews } from './previews'
import { Rules } from './Rules'
import { StepHosts } from './StepHosts'
import { StepPages } from './StepPages'
import { UserText } from './UserText'
import { groupBatches, mergeBatches } from './batches'

const phases: Record<string, string> = { precheck: 'Pre-checks', main: 'Steps', postcheck: 'Post-checks' }

const reasons: Record<string, string> = { allow: 'Allowed by', require_approval: 'Policy', deny: 'Denied by' }

interface Choice {
  /** What was said until the moment that is shown. */
  events: readonly SessionEvent[]
  /** The time of the moment that is shown; undefined for the present. */
  then: string | undefined
  /** The event at which the run is shown; undefined for the present. */
  at: number | undefined
  chosen: number | undefined
  /** The host of the chosen step whose output alone is shown. */
  host: string | undefined
  onChoose: (step: number) => void
  onHost: (host: string, step: number) => void
}

/** The session's steps by phase. One is chosen at a time: it shows its command, and the output of it alone. */
export function Steps({ session, ...rest }: { session: Session } & Choice) {
  return (
    <StepPages session={session} at={rest.at} selected={rest.chosen}>
      {(steps, approvals) => <StepList session={session} steps={steps} approvals={approvals} {...rest} />}
    </StepPages>
  )
}

function StepList({ session, steps, approvals, ...rest }: { session: Session; steps: readonly Step[]; approvals: readonly Approval[] } & Choice) {
  const ownSteps = withoutPreviews(steps)
  // A page of a large run has only some of the batches.
  const batched = isExcerpt(session) ? ownSteps.map((step) => ({ name: step.name, batches: [step] })) : groupBatches(ownSteps)
  const rows = batched.map((group) => ({ step: mergeBatches(group), batches: group.batches }))
  const groups = Object.entries(phases).map(([phase, title]) => ({ phase, title, steps: rows.filter(({ step }) => step.phase === phase) }))
  const isNumbered = rows.length === steps.length && !steps[0]?.label
  const noReturn = pointOfNoReturn(session.steps)
  // Looked for among all events only where it can be.
  const isAlone = nobodyAsked(session) !== undefined
  const list = useRef<HTMLOListElement>(null)
  const firstOnPage = isExcerpt(session) ? steps[0]?.step_number : undefined
  const lastPage = useRef<number>(undefined)
  useEffect(() => {
    if (firstOnPage !== lastPage.current && list.current) scrollToStep(list.current, rest.chosen ?? session.current_step)
    lastPage.current = firstOnPage
  })
  return (
    <ol className="steps" ref={list}>
      {groups
        .filter((g) => g.steps.length > 0)
        .map((group) => (
          <li key={group.phase}>
            <h2>{group.title}</h2>
            <ol>
              {group.steps.map(({ step, batches }) => (
                <Fragment key={batches[0]!.step_number}>
                  {batches[0]!.step_number === noReturn && withoutPreviews(session.steps).length > 1 && (
                    <li className="no-return">
                      <Icon name="noReturn" size={13} /> Point of no return
                    </li>
                  )}
                  <StepRow
                    session={session.session_id}
                    step={step}
                    batches={batches}
                    previews={findOwnPreviews(steps, batches)}
                    isNumbered={isNumbered}
                    approvals={approvals}
                    approval={approvals.findLast((a) => a.step_numbers.includes(step.step_number))}
                    current={live(session) && session.current_step === step.step_number}
                    over={!live(session)}
                    isAsking={rest.then === undefined && openQuestion(session)?.step_number === step.step_number}
                    alone={isAlone ? passedOver(rest.events, step.step_number) : undefined}
                    {...rest}
                  />
                </Fragment>
              ))}
            </ol>
          </li>
        ))}
    </ol>
  )
}

/** Scrolls a newly loaded page to the given step, or to its top if the step is on another page. */
function scrollToStep(list: HTMLElement, step: number | null): void {
  const row = list.querySelector(`[data-step="${step}"], [data-preview="${step}"]`)
  const pane = list.closest('.steps-pane')
  if (pane) pane.scrollTop = row ? row.getBoundingClientRect().top - list.getBoundingClientRect().top : 0
}

/** From here on not everything can be taken back. A step that does not run takes nothing away. */
export const pointOfNoReturn = (steps: readonly Step[]): number | undefined => steps.find((s) => isIrreversible(s) && s.state !== 'skipped')?.step_number

interface RowProps extends Choice {
  session: number
  step: Step
  /** The repetitions of the step in a rolling update, or only the step. */
  batches: readonly Step[]
  previews: readonly Step[]
  /** False if the steps have labels, or if batches share rows, which would leave gaps in the numbers. */
  isNumbered: boolean
  approvals: readonly Approval[]
  approval: Approval | undefined
  current: boolean
  /** Whether the run has ended: what it did not come to is not pending any more. */
  over: boolean
  /** Whether the run is waiting for an answer to this step. */
  isAsking: boolean
  /** Who would have been asked, when somebody on call ran it alone. */
  alone: string | undefined
}

function StepRow({ session, step, batches, previews, isNumbered, approvals, approval, current, over, isAsking, alone, events, then, at, chosen: number, host, onChoose, onHost }: RowProps) {
  const isPending = step.state === 'pending' || step.state === 'approved' || (over && step.state === 'awaiting_approval')
  const isPartlyDone = isPending && (countStepHosts(step).succeeded > 0 || !!step.items?.some((item) => item.state !== 'skipped'))
  const look = isAsking ? stepNeedsAnswer : isPartlyDone ? partlyDone : over && isPending ? notRun : hostResultLook(step)
  const openPreview = previews.find(({ state }) => state === 'failed' || (!over && (state === 'running' || state === 'awaiting_approval')))
  const active = openPreview ?? step
  const chosen = [...batches, ...previews].find((batch) => batch.step_number === number)
  const chosenApproval = chosen && approvals.findLast((a) => a.step_numbers.includes(chosen.step_number))
  return (
    <li className={`step ${current ? 'current' : ''}`} data-step={step.step_number} data-preview={previews[0]?.step_number} data-state={step.state}>
      <button type="button" data-row aria-expanded={!!chosen} onClick={() => onChoose((chosen ?? active).step_number)}>
        {isNumbered && <span className="step-number">{step.step_number}</span>}
        <span className="grow">
          <span className="step-name">
            <UserText>{batches.length > 1 ? step.name : nameStep(step)}</UserText>
          </span>
          <span className="row wrap small">
            {openPreview && <span className="faint">Preview:</span>}
            <Mark look={openPreview ? hostResultLook(openPreview) : relabelRollback(look, step)} />
            {!isNumbered && !step.label && (chosen || active.reason) && <span className="faint">step {(chosen ?? active).step_number}</span>}
            <HostsDone step={active} />
            <ItemsDone step={step} />
            {step.attempt > 1 && !isPartlyDone && !step.items && <span className="faint">attempt {countAttempts(step, events)}</span>}
            {step.started_at && step.state === 'running' && <Elapsed from={step.started_at} to={then} />}
            {step.execution_ms != null && <span className="faint">{duration(step.execution_ms)}</span>}
            {step.exit_code != null && step.exit_code !== 0 && <span className="tone-bad">exit {step.exit_code}</span>}
            {step.state === 'failed' && step.reason && !['exit_code', 'rejected'].includes(step.reason) && <span className="tone-bad">{plain(step.reason)}</span>}
            {undoProblem(step.rollback) && <span className="tone-bad">{undoProblem(step.rollback)}</span>}
          </span>
        </span>
        <Gates step={step} approval={approval} alone={alone} />
      </button>
      {chosen && <PreviewSwitch chosen={chosen} batches={batches} previews={previews} onChoose={onChoose} />}
      {chosen && <StepDetail session={session} step={chosen} approval={chosenApproval} alone={alone} events={events} at={at} host={host} onHost={onHost} />}
    </li>
  )
}

function PreviewSwitch({ chosen, batches, previews, onChoose }: Pick<RowProps, 'batches' | 'previews' | 'onChoose'> & { chosen: Step }) {
  const other = chosen.serves_step ? batches.find((batch) => batch.step_number === chosen.serves_step) : findPreviews(previews, [chosen])[0]
  if (!other) return null
  return (
    <div className="step-detail small">
      <button type="button" className="link" onClick={() => onChoose(other.step_number)}>{chosen.serves_step ? 'Back to the step' : 'Show its preview'}</button>
    </div>
  )
}

/** How far a step is on its hosts. */
function HostsDone({ step }: { step: Step }) {
  const counts = countStepHosts(step)
  const total = totalOf(counts)
  if (total === 0) return null
  if (step.state === 'rolled_back' && counts.open > 0) return <span className="faint">{total - counts.open} of {count(total, 'host')}</span>
  return <span className="faint">{step.state === 'running' || (counts.succeeded > 0 && counts.succeeded < total) ? `${counts.succeeded.toLocaleString('en')} of ${count(total, 'host')} done` : count(total, 'host')}</span>
}

function Gates({ step, approval, alone }: { step: Step; approval: Approval | undefined; alone: string | undefined }) {
  const nameOf = useNames()
  const agreed = approval?.state === 'approved'
  const isUnusual = alone !== undefined || !!approval?.votes.some((v) => v.break_glass)
  // A preview can raise the number of approvers after the step was planned.
  const quorum = approval?.quorum ?? step.approval_policy
  const gate =
    alone ??
    (agreed ? `Approved by ${approval.votes.map((v) => nameOf(v.by) + voteRight(approval.quorum, v)).join(', ') || 'policy'}` : `Requires approval: ${quorumText(quorum)}`)
  return (
    <span className="gates">
      {(alone || (step.approval_policy !== 'none' && step.approval_policy !== 'automatic')) && (
        <span title={gate} className={isUnusual ? 'tone-bad' : agreed ? 'tone-calm' : 'tone-wait'}>
          <Icon name="approvals" size={14} />
          <span className="unseen">{gate}</span>
        </span>
      )}
      {step.rollback && (
        <span title="Can be undone" className="tone-calm">
          <Icon name="rollback" size={14} />
          <span className="unseen">has a rollback</span>
        </span>
      )}
    </span>
  )
}

function StepDetail({ session, step, approval, alone, events, at, host, onHost }: Pick<RowProps, 'session' | 'step' | 'approval' | 'alone' | 'events' | 'at' | 'host' | 'onHost'>) {
  const decided = decisionOf(events, step.step_number)
  const targets = otherTargets(step.targets, (step.hosts ?? []).map((h) => h.host))
  return (
    <div className="step-detail stack tight">
      {!hasGeneratedCommand(step) && <Command command={step.command} />}
      {step.detail && !step.hosts?.some((h) => h.detail && step.detail!.endsWith(h.detail)) && (
        <p className={step.state === 'failed' ? 'tone-bad' : 'muted'}>
          <UserText>{step.detail}</UserText>
        </p>
      )}
      <StepHosts session={session} at={at} step={step} chosen={host} onChoose={(name) => onHost(name, step.step_number)} />
      <StepItems step={step} />
      <dl className="facts small">
        <KeptFiles session={session} step={step} host={host} />
        {step.when && step.state !== 'skipped' && (
          <>
            <dt>Condition</dt>
            <dd className="mono">
              <Visible>{step.when}</Visible>
            </dd>
          </>
        )}
        {step.rollout && (step.hosts ?? []).length > 1 && (
          <>
            <dt>Rolling update</dt>
            <dd>{rolloutText(step.rollout)}</dd>
          </>
        )}
        {!step.ask && !step.hosts?.length && (
          <>
            <dt>Runs on</dt>
            <dd>
              <Where place={{ ...step, hosts: [] }} />
            </dd>
          </>
        )}
        <Fields fields={listStepFields(step)} />
        <dt>Blast radius</dt>
        <dd>
          {step.blast_radius}
          {step.critical && '; the runbook marks this step as critical'}
          {step.destructive && ', destructive'}
          {isIrreversible(step) && ', irreversible'}
        </dd>
        {!!decided?.rules.length && (
          <>
            <dt>{reasons[decided.verdict] ?? 'Policy'}</dt>
            <dd>
              <Rules rules={decided.rules} />
            </dd>
          </>
        )}
        {alone && (
          <>
            <dt>Approval</dt>
            <dd className="tone-bad">{alone}</dd>
          </>
        )}
        {approval && <Votes approval={approval} />}
        {step.credentials_used.length > 0 && (
          <>
            <dt>Credentials</dt>
            <dd className="mono">{step.credentials_used.join(', ')}</dd>
          </>
        )}
        {targets.length > 0 && (
          <>
            <dt>Targets</dt>
            <dd className="mono">{targets.join(', ')}</dd>
          </>
        )}
        {step.rollback && (
          <>
            <dt>Rollback</dt>
            <dd className="stack tight">
              {step.rollback.state && <Mark look={stepLook({ state: step.rollback.state, outcome: step.rollback.outcome })} />}
              <Command command={step.rollback.command} inline />
            </dd>
          </>
        )}
      </dl>
    </div>
  )
}
