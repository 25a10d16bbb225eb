import { useMemo, useState, type ReactNode } from 'react'
import type { ApprovalItem } from '../api/shapes'
import type { ApprovalStep, StepFinding } from '../api/wire'
import { DeferredSqlResult } from '../databases/StepRows'
import { hasRows } from '../databases/steps'
import { Command } from '../design/Command'
import { defer } from '../design/deferred'
import { Note } from '../design/Mark'
import { Ago } from '../design/Time'
import { countChanges, parsePreview, sortChanges } from '../diff/changes'
import { Diff, DiffLines, DiffTotals } from '../diff/Diff'
import { splitEdit } from '../diff/edits'
import { UserText } from '../workspace/UserText'
import { formatSteps } from './ApprovalSummary'
import { findField } from './places'
import { isRead } from './reversibility'
import { stepsOf } from './steps'

const DeferredMatches = defer(async () => (await import('./Matches')).Matches)

/** The previews whose lists of matches are stored separately. */
const listMatchSteps = (item: ApprovalItem) => [...new Set(item.steps.flatMap((step) => findField(step, 'listed_in_step') ?? []).map(Number))]

export const listPreviews = (item: ApprovalItem): StepFinding[] =>
  (item.findings?.steps ?? []).filter((step) => step.is_preview).sort((a, b) => a.step_number - b.step_number)

const isEstimate = (item: ApprovalItem, preview: StepFinding) =>
  preview.is_estimate || item.steps.some((step) => step.step_number === preview.step_number && step.inspection?.is_estimate)

/** The approval then covers only the commands. */
function hasOnlyEstimates(item: ApprovalItem): boolean {
  const previews = listPreviews(item)
  return previews.length > 0 && previews.every((preview) => isEstimate(item, preview))
}

/** Approvers expect a preview of each change that a runbook makes on hosts. */
function listUnpreviewedOnHosts({ runbook_id: runbook, steps, grant_scope: scope }: ApprovalItem): ApprovalStep[] {
  if (runbook === 'command' || runbook === 'undo' || scope?.runs) return []
  return steps.filter((step) => step.hosts?.length && !step.inspection?.is_estimate)
    .filter(({ effect }) => effect?.action === 'change' && effect.preview === 'none')
}

/** What the steps would change, according to their previews. */
export function ApprovalEffect({ item }: { item: ApprovalItem }): ReactNode {
  const previews = listPreviews(item)
  const { changes, allHosts, describedSteps } = useMemo(() => readChanges(item), [item])
  // A retry replaces the lists, and a decided request then has no previews.
  const matchSteps = previews.length > 0 || item.state === 'pending' || item.state === 'notified' ? listMatchSteps(item) : []
  if (previews.length + matchSteps.length + describedSteps.length === 0) {
    const steps = listUnpreviewedOnHosts(item)
    return steps.length > 0 && <p className="small tone-wait">Not previewed: <UserText>{formatSteps(steps)}</UserText></p>
  }
  const truncated = previews.filter((step) => step.has_more && !matchSteps.includes(step.step_number)).map((step) => step.step_number)
  const isPartial = truncated.length > 0 || item.findings?.has_more_previews
  const unpreviewed = item.steps
    .filter((step) => !isRead(step) && step.effect?.preview === 'none')
    .filter((step) => !describedSteps.includes(step.step_number) && !step.inspection?.is_complete_estimate)
  // A list of matches has its own warning about what it omits.
  const hasList = (step: ApprovalStep) => step.inspection?.state === 'succeeded' && findField(step, 'listed_in_step') !== undefined
  // So does a diff that the step is not held to.
  const hasDoubt = (step: ApprovalStep) => step.inspection?.state === 'succeeded' && step.inspection.is_unbound
  const incomplete = item.steps.filter((step) => step.effect?.preview === 'incomplete' && !hasList(step) && !hasDoubt(step))
  const describe = (steps: ApprovalStep[]) => (item.steps.length === 1 ? 'The command' : <UserText>{formatSteps(steps)}</UserText>)
  const rowPreviews = previews.filter((step) => hasRows(item, step))
  const hasEstimates = previews.some((preview) => isEstimate(item, preview))
  // Reading rows is audited, so a list of past requests shows only their counts at first.
  const isDecided = item.state === 'approved' || item.state === 'rejected'
  return (
    <div className="stack tight" role="group" aria-label="Planned changes">
      <div className="row wrap">
        <h3>Changes</h3>
        <DiffTotals totals={countChanges(changes).map(([action, total]) => [action, isPartial ? `at least ${total}` : total])} />
      </div>
      {isPartial && (
        <Note tone="wait" icon="waiting">
          {isDecided ? 'The request' : 'Your approval'} also covers changes that are not shown here. See the output of{' '}
          the run’s previews for the rest.
        </Note>
      )}
      {changes.map(({ action, name, hosts, lines }, index) => (
        <Diff key={index} action={action} name={name} place={hosts === allHosts ? '' : hosts}>
          <DiffLines lines={lines} />
        </Diff>
      ))}
      {matchSteps.map((step) => <DeferredMatches key={step} run={item.session_id} step={step} version={item.approval_id} isCollapsed={isDecided} />)}
      {isDecided && rowPreviews.map((step) => <ReviewedRows key={step.step_number} run={item.session_id} preview={step} />)}
      {!isDecided && rowPreviews.map(({ step_number: step, ended_at: endedAt, output }) => (
        <DeferredSqlResult key={step} run={item.session_id} step={step} version={endedAt} isProposed fallback={<Command command={output} />} />
      ))}
      {incomplete.length > 0 && <p className="small tone-wait">{describe(incomplete)} could not be previewed completely.</p>}
      {unpreviewed.length > 0 && <p className="small tone-wait">{describe(unpreviewed)} may make other changes, which were not previewed.</p>}
      <p className="small faint">
        {previews.length + matchSteps.length > 0 && <>Previewed <Ago at={previews[0]?.ended_at ?? item.requested_at} />.</>}
        {!isDecided && matchSteps.length === 0 && !hasOnlyEstimates(item) && changes.some((change) => change.lines.length > 0)
          && ` A step stops if its changes no longer match${hasEstimates ? ', unless its preview is only an estimate' : ''}.`}
      </p>
    </div>
  )
}

function ReviewedRows({ run, preview }: { run: number; preview: StepFinding }) {
  const [showsRows, setShowsRows] = useState(false)
  const counts = <Command command={preview.output} />
  if (showsRows) return <DeferredSqlResult run={run} step={preview.step_number} version={preview.ended_at} isProposed fallback={counts} />
  return (
    <>
      {counts}
      <div><button type="button" className="button small" onClick={() => setShowsRows(true)}>Show rows</button></div>
    </>
  )
}

function readChanges(item: ApprovalItem) {
  const hosts = new Set(item.steps.flatMap((step) => step.hosts ?? []))
  const hasUnlistedHosts = item.steps.some((step) => (step.host_count ?? 0) > (step.hosts?.length ?? 0))
  const edits = stepsOf(item).flatMap(({ number, command, about }) => {
    const change = splitEdit(command)?.change
    return change ? [{ ...change, hosts: about?.hosts?.join(', ') ?? '', step: number }] : []
  })
  const changes = listPreviews(item)
    .filter((step) => !hasRows(item, step) && !listMatchSteps(item).includes(step.step_number))
    .flatMap((step) => parsePreview(step.output, (name) => hasUnlistedHosts || hosts.has(name)))
  const services = listServiceChanges(item)
  const unlisted = services.filter((service) => !changes.some(({ action, name }) => action === service.action && name === service.name))
  return {
    changes: sortChanges([...edits, ...changes, ...unlisted]),
    describedSteps: [...edits, ...services].map((change) => change.step),
    allHosts: [...hosts].sort().join(', '),
  }
}

/** A step that only controls services has no preview, because its command says everything. */
const listServiceChanges = (item: ApprovalItem) => (item.recap?.services ?? []).map(({ step_number: step, action, service }) => ({
  step,
  action,
  name: `service ${service}`,
  hosts: [...(item.steps.find((other) => other.step_number === step)?.hosts ?? [])].sort().join(', '),
  lines: [],
}))
