import type { ReactNode } from 'react'
import { useApprovalHosts } from '../api/queries'
import type { ApprovalItem } from '../api/shapes'
import type { ApprovalStep } from '../api/wire'
import { Icon } from '../design/Icon'
import { Chip, Mark, Note } from '../design/Mark'
import { environmentTones } from '../design/states'
import { count } from '../design/text'
import { HostNames, hostTexts, rolloutText } from '../design/Where'
import { formatPeriod, formatWindow } from '../grants/grantText'
import { PersonName, useNames } from '../people/names'
import { askerOf, sourceNames } from '../workspace/origin'
import { Purpose } from '../workspace/Purpose'
import { UserText } from '../workspace/UserText'
import { describePlaces, findField } from './places'
import { isRead, summarizeRequest } from './reversibility'
import { groupSteps, stepNumbers } from './steps'

/** Says who wants to do what, where and why, and whether it can be undone. */
export function ApprovalSummary({ item, isOpen, isDestructive }: { item: ApprovalItem; isOpen: boolean; isDestructive: boolean }): ReactNode {
  const undo = summarizeRequest(item)
  return (
    <div className="stack tight">
      <Sentence item={item} isOpen={isOpen} />
      {item.runbook_id === 'undo' && <UndoWarnings steps={item.steps} />}
      <Purpose origin={item.origin} />
      {item.requester_problem && <Note tone="bad" icon="failed"><UserText>{item.requester_problem}</UserText></Note>}
      {item.restore_warning && <Note tone="bad" icon="failed"><UserText>{item.restore_warning}</UserText></Note>}
      <Hosts item={item} />
      <p className="review-verdict">
        {undo && <Mark look={undo} />}
        {undo && <span className="muted">{undo.detail}</span>}
        {isDestructive && <Chip tone="bad">Destructive</Chip>}
        {item.blast_radius === 'high' && <Chip tone="bad">High blast radius</Chip>}
        {item.time_limit && <span className="muted">Time limit: {item.time_limit}.</span>}
      </p>
      {item.failure_effect && <p className="muted">{item.failure_effect}</p>}
    </div>
  )
}

const maxUndoWarnings = 3

/** The descriptions of an undo's steps say what it leaves out. A rolling update has a similar one for each wave. */
function UndoWarnings({ steps }: { steps: readonly ApprovalStep[] }) {
  const warnings = new Set(steps.flatMap((step) => findField(step, 'description') ?? []))
  return [...warnings].slice(0, maxUndoWarnings).map((text) => <Note key={text} tone="wait" icon="info"><UserText>{text}</UserText></Note>)
}

function Sentence({ item, isOpen }: { item: ApprovalItem; isOpen: boolean }) {
  const isStartedByHand = item.origin?.source === 'schedule' && !item.requested_by.startsWith('schedule:')
  const { source, name } = askerOf(isStartedByHand ? { requested_by: item.requested_by } : item, useNames())
  const places = describePlaces(item.steps)
  const scope = item.grant_scope
  return (
    <h2 className="review-sentence">
      {source !== 'person' && `The ${sourceNames[source]} `}
      <strong><UserText>{name}</UserText></strong>
      {item.requested_by_owner && <> (owner: <PersonName subject={item.requested_by_owner} />)</>}
      {item.origin?.emergency_login && <>, using an <strong className="tone-bad">emergency login</strong>,</>}
      {isOpen ? ' wants to ' : ' asked to '}
      {scope?.runs && <>let <strong><UserText>{scope.holder}</UserText></strong> </>}
      {item.runbook_id !== 'undo' && 'run '}
      <strong><UserText>{scope?.runs?.runbook_id ?? describeSubject(item)}</UserText></strong>
      {scope?.runs && ' unattended'}
      {places && <> on <strong>{places}</strong></>} in <strong className={`tone-${environmentTones[item.environment]}`}>{item.environment}</strong>
      {scope?.runs && <> for <strong>{formatPeriod(scope.runs.seconds)}</strong></>}
      {item.origin?.window && <>, starting <strong>{formatWindow(item.origin.window)}</strong></>}
      {item.origin?.reason ? <>: “<UserText>{item.origin.reason}</UserText>”</> : '.'}
    </h2>
  )
}

function describeSubject({ runbook_id: runbook, title, step_numbers: steps }: ApprovalItem): string {
  if (runbook === 'command') return count(steps.length, 'command')
  return runbook === 'undo' ? title.replace(/^Undo/, 'undo') : title
}

function Hosts({ item }: { item: ApprovalItem }) {
  const steps = item.steps.filter((step) => step.hosts?.length)
  const groups = groupSteps(steps, (step) => JSON.stringify([step.hosts, step.host_count]))
  // A single host is named in the sentence or beside its command.
  return groups.filter((group) => group[0]!.hosts!.length > 1).map((group) => {
    const first = group[0]!
    const rollouts = new Set(group.flatMap((step) => (step.rollout && !isRead(step) ? rolloutText(step.rollout) : [])))
    return (
      <div key={first.step_number} className="review-hosts">
        <Icon name="hosts" size={15} />
        <div>
          {group.length < item.steps.length && <span className="muted">{formatSteps(group)}: </span>}
          <HostNames hosts={first.hosts!} number={first.host_count ?? first.hosts!.length} all={() => <AllHosts item={item} steps={group} />} />
          { rollouts.size === 1 && <span className="muted"> · {[...rollouts][0]}</span>}
        </div>
      </div>
    )
  })
}

export const formatSteps = (steps: readonly ApprovalStep[]): string =>
  `${steps.length > 1 ? 'Steps' : 'Step'} ${stepNumbers(steps.map((step) => step.step_number))}`

/** Loads the full host lists, which can differ between steps whose first hosts are the same. */
export function AllHosts({ item, steps }: { item: ApprovalItem; steps: readonly ApprovalStep[] }): ReactNode {
  const { data, error } = useApprovalHosts(item.session_id, item.approval_id)
  if (error) return <span className="tone-bad">Could not load the host names: {error.message}</span>
  if (!data) return 'Loading…'
  const listHosts = (step: ApprovalStep) => hostTexts(step).join(', ')
  const groups = groupSteps(data.filter((full) => steps.some((step) => step.step_number === full.step_number)), listHosts)
  return groups.map((group) => `${groups.length > 1 ? `${formatSteps(group)}: ` : ''}${listHosts(group[0]!)}`).join('; ')
}
