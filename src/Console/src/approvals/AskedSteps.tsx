import { useState } from 'react'
import { useApprovalHosts } from '../api/queries'
import type { ApprovalItem } from '../api/shapes'
import { Command, Visible } from '../design/Command'
import { Fields } from '../design/Fields'
import { Chip } from '../design/Mark'
import { count } from '../design/text'
import { fileTexts, hostTexts, otherTargets, Where } from '../design/Where'
import { UserText } from '../workspace/UserText'
import { firstLine, stepsOf, type AskedStep } from './steps'

// More than these, and the decision below them would be out of sight.
const mostOpen = 3

export interface AskedProps {
  item: ApprovalItem
  /** Whether a single step says its name; not where that stands above. */
  isNamed?: boolean
}

/** What would run, step by step: its name, the exact command, where it acts and what undoes it. */
export function AskedSteps({ item, isNamed = true }: AskedProps) {
  const steps = stepsOf(item)
  const [all, setAll] = useState(false)
  if (steps.length <= mostOpen)
    return (
      <ol className="asked-steps">
        {steps.map((s) => (
          <li key={s.number}>
            {(isNamed || steps.length > 1) && <Name step={s} />}
            <Body item={item} step={s} />
          </li>
        ))}
      </ol>
    )
  return (
    <>
      <div className="row">
        <span className="grow muted">{count(steps.length, 'step')}</span>
        <button type="button" className="button small" aria-pressed={all} onClick={() => setAll(!all)}>
          Expand all
        </button>
      </div>
      <ol className="asked-steps many">
        {steps.map((s) => (
          // A new key for each press of the button: whatever was opened by itself follows it.
          <li key={`${s.number}-${all}`}>
            <details open={all}>
              <summary>
                <Name step={s} short />
                <FirstLine step={s} />
              </summary>
              <Body item={item} step={s} />
            </details>
          </li>
        ))}
      </ol>
    </>
  )
}

function Name({ step, short }: { step: AskedStep; short?: boolean }) {
  const hosts = step.about?.hosts ?? []
  return (
    <span className="asked-name">
      <span className="faint">
        <span className={short ? 'unseen' : ''}>Step </span>
        {step.number}
      </span>
      {step.about && (
        <strong>
          <bdi>
            <UserText>{step.about.name}</UserText>
          </bdi>
        </strong>
      )}
      {short && hosts.length > 0 && <Chip icon="hosts">{hosts.length === 1 ? hosts[0] : count(step.about?.host_count ?? hosts.length, 'host')}</Chip>}
      {short && step.about?.fields?.some((f) => f.name === 'repeated') && <Chip>for each host</Chip>}
      {step.about?.irreversible && (
        <Chip tone="bad" icon="noReturn">
          irreversible
        </Chip>
      )}
    </span>
  )
}

function FirstLine({ step }: { step: AskedStep }) {
  const { text, more } = firstLine(step.command)
  return (
    <span className="first-line">
      <code className="clip">
        <Visible>{text}</Visible>
      </code>
      {more > 0 && <span className="faint small nowrap">+ {count(more, 'line')}</span>}
    </span>
  )
}

function Body({ item, step }: { item: ApprovalItem; step: AskedStep }) {
  const { about } = step
  return (
    <div className="stack tight">
      <Command command={step.command} />
      {about && (
        <dl className="facts">
          {!about.fields?.some((f) => f.name === 'ask') && (
            <>
              <dt>Runs on</dt>
              <dd>
                <Where place={about} all={() => <AllHosts item={item} step={step.number} />} />
              </dd>
            </>
          )}
          <Fields fields={about.fields} />
          <Reach about={about} />
          <dt>Rollback</dt>
          <dd>
            {about.rollback ? (
              <Command command={about.rollback.command} inline />
            ) : about.irreversible ? (
              <span className="tone-bad">none: this step is irreversible</span>
            ) : (
              <span className="muted">none</span>
            )}
          </dd>
        </dl>
      )}
    </div>
  )
}

function AllHosts({ item, step }: { item: ApprovalItem; step: number }) {
  const hosts = useApprovalHosts(item.session_id, item.approval_id, step)
  if (hosts.error) return <span className="tone-bad">Could not load the host names: {hosts.error.message}</span>
  return <>{hosts.data ? hostTexts(hosts.data).join(', ') : 'Loading…'}</>
}

function Reach({ about }: { about: NonNullable<AskedStep['about']> }) {
  const reach = [
    ...otherTargets(about.targets, about.hosts ?? []),
    ...about.writable.map((path) => `writes to ${path}`),
    ...about.network.map((address) => `connects to ${address}`),
    ...about.credentials.map((name) => `uses ${name}`),
    ...fileTexts(about.files),
  ]
  if (reach.length === 0) return null
  return (
    <>
      <dt>Access</dt>
      <dd className="mono">
        <Visible>{[...new Set(reach)].join(' · ')}</Visible>
      </dd>
    </>
  )
}
