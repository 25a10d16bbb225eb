import { Fragment } from 'react'
import { useApprovalHosts } from '../api/queries'
import type { ApprovalItem } from '../api/shapes'
import type { ApprovalStep } from '../api/wire'
import { Command, Visible } from '../design/Command'
import { Fields } from '../design/Fields'
import { Chip } from '../design/Mark'
import { fileTexts, hostTexts, otherTargets, Where } from '../design/Where'
import { UserText } from '../workspace/UserText'
import { groupSteps, placeKey, stepNumbers, stepsOf, type AskedStep } from './steps'

interface Props {
  item: ApprovalItem
  /** Whether a single step says its name; not where that stands above. */
  isNamed?: boolean
}

/** Every command in full, with the fields that change what it does. */
export function AskedCommands({ item, isNamed = true }: Props) {
  const steps = stepsOf(item)
  return (
    <ol className="asked-steps" aria-label="Commands">
      {steps.map((s) => (
        <li key={s.number}>
          {(isNamed || steps.length > 1) && <Name step={s} />}
          <Command command={s.command} />
          {!!s.about?.fields?.length && (
            <dl className="facts">
              <Fields fields={s.about.fields} />
            </dl>
          )}
        </li>
      ))}
    </ol>
  )
}

/** Where the steps run, what they can access and what undoes them. Steps that share a value share its row. */
export function AskedFacts({ item }: { item: ApprovalItem }) {
  const steps = stepsOf(item).flatMap((s) => s.about ?? [])
  if (steps.length === 0) return null
  const rows = (title: string, groups: ApprovalStep[][], show: (step: ApprovalStep) => React.ReactNode) =>
    groups.length > 0 && (
      <Fragment>
        <dt>{title}</dt>
        <dd className="stack tight">
          {groups.map((group) => (
            <div key={group[0]!.step_number}>
              {group.length < steps.length && (
                <span className="faint">
                  {group.length > 1 ? 'Steps' : 'Step'} {stepNumbers(group.map((s) => s.step_number))}:{' '}
                </span>
              )}
              {show(group[0]!)}
            </div>
          ))}
        </dd>
      </Fragment>
    )
  const automatic = steps.filter((s) => !s.fields?.some((f) => f.name === 'ask'))
  return (
    <dl className="facts asked-facts">
      {rows('Runs on', groupSteps(automatic, placeKey), (s) => (
        <Where place={s} all={() => <AllHosts item={item} step={s.step_number} />} />
      ))}
      {rows('Access', groupSteps(steps.filter(accessText), accessText), (s) => (
        <span className="mono">
          <Visible>{accessText(s)}</Visible>
        </span>
      ))}
      {rows('Rollback', groupSteps(steps, (s) => JSON.stringify(s.rollback?.command ?? s.irreversible)), (s) => (
        <Rollback step={s} />
      ))}
    </dl>
  )
}

function Name({ step }: { step: AskedStep }) {
  return (
    <span className="asked-name">
      <span className="faint">Step {step.number}</span>
      {step.about && (
        <strong>
          <bdi>
            <UserText>{step.about.name}</UserText>
          </bdi>
        </strong>
      )}
      {step.about?.irreversible && (
        <Chip tone="bad" icon="noReturn">
          irreversible
        </Chip>
      )}
    </span>
  )
}

function Rollback({ step }: { step: ApprovalStep }) {
  if (step.rollback) return <Command command={step.rollback.command} inline />
  return step.irreversible ? <span className="tone-bad">none: this step is irreversible</span> : <span className="muted">none</span>
}

function AllHosts({ item, step }: { item: ApprovalItem; step: number }) {
  const hosts = useApprovalHosts(item.session_id, item.approval_id, step)
  if (hosts.error) return <span className="tone-bad">Could not load the host names: {hosts.error.message}</span>
  return <>{hosts.data ? hostTexts(hosts.data).join(', ') : 'Loading…'}</>
}

function accessText(step: ApprovalStep): string {
  const access = [
    ...otherTargets(step.targets, step.hosts ?? []),
    ...step.writable.map((path) => `writes to ${path}`),
    ...step.network.map((address) => `connects to ${address}`),
    ...step.credentials.map((name) => `uses ${name}`),
    ...fileTexts(step.files),
  ]
  return [...new Set(access)].join(' · ')
}
