import { useState, type ReactNode } from 'react'
import type { ApprovalItem } from '../api/shapes'
import type { ApprovalStep } from '../api/wire'
import { Visible } from '../design/Command'
import { Copy } from '../design/Copy'
import { short } from '../design/text'
import { Ago } from '../design/Time'
import { otherTargets, Where } from '../design/Where'
import { RunPeople } from '../people/RunPeople'
import { People } from '../workspace/People'
import { Rules } from '../workspace/Rules'
import { AllHosts, formatSteps } from './ApprovalSummary'
import { findField } from './places'
import { groupSteps, placeKey } from './steps'

const stepFacts: Record<string, (step: ApprovalStep) => string> = {
  Credentials: (step) => step.credentials.join(', '),
  Network: (step) => step.network.join(', '),
  Locks: (step) => otherTargets(step.targets, step.hosts ?? []).join(', '),
  Preview: (step) => findField(step, 'preview') ?? '',
  Restores: (step) => findField(step, 'restores') ?? '',
}

/** The policy rules, logins and digest of an approval, collapsed by default. */
export function ApprovalDetails({ item, rules }: { item: ApprovalItem; rules: ApprovalItem['rules'] }): ReactNode {
  const [isOpen, setOpen] = useState(false)
  return (
    <details className="review-details" onToggle={(event) => event.target === event.currentTarget && setOpen(event.currentTarget.open)}>
      <summary>Details</summary>
      {isOpen && (
        <dl className="facts">
          <dt>Requested</dt>
          <dd><Ago at={item.requested_at} /></dd>
          <dt>Policy rules</dt>
          <dd><Rules rules={rules} showsIds /></dd>
          <dt>Approvers</dt>
          <dd>
            <People names={item.may_decide} />
            <RunPeople session={item.session_id} />
          </dd>
          <dt>Blast radius</dt>
          <dd>{item.blast_radius}</dd>
          <StepFact title="Logins" item={item} getKey={(step) => (step.hosts?.length ? placeKey(step) : '')}>
            {(step) => <Where place={step} all={() => <AllHosts item={item} steps={[step]} />} />}
          </StepFact>
          {Object.entries(stepFacts).map(([title, getText]) => (
            <StepFact key={title} title={title} item={item} getKey={getText}>
              {(step) => <Visible>{getText(step)}</Visible>}
            </StepFact>
          ))}
          <dt>Digest</dt>
          <dd className="row">
            <code>{short(item.digest)}</code>
            <Copy text={item.digest} label="Copy full digest" />
          </dd>
        </dl>
      )}
    </details>
  )
}

interface StepFactProps {
  title: string
  item: ApprovalItem
  /** Steps with the same key share a line. An empty key omits the step. */
  getKey: (step: ApprovalStep) => string
  children: (step: ApprovalStep) => ReactNode
}

function StepFact({ title, item, getKey, children }: StepFactProps) {
  const groups = groupSteps(item.steps.filter(getKey), getKey)
  if (groups.length === 0) return null
  return (
    <>
      <dt>{title}</dt>
      <dd className="of-lines">
        {groups.map((group) => (
          <div key={group[0]!.step_number}>
            {group.length < item.steps.length && <span className="faint">{formatSteps(group)}: </span>}
            {children(group[0]!)}
          </div>
        ))}
      </dd>
    </>
  )
}
