import type { Preview, PreviewStep } from '../api/shapes'
import { quorumText } from '../approvals/quorum'
import { isIrreversible, isUndoOffered } from '../approvals/reversibility'
import { count } from '../design/text'

const maxListed = 8

export const needsApproval = (step: PreviewStep): boolean => !!step.gate && !step.gate.automatic

const abbreviate = (items: readonly (string | number)[]) => items.slice(0, maxListed).join(', ') + (items.length > maxListed ? ` and ${items.length - maxListed} more` : '')
const listSteps = (steps: readonly PreviewStep[]) => `${steps.length === 1 ? 'step' : 'steps'} ${abbreviate(steps.map((step) => step.step_number))}`

/** What to know before starting a run: its hosts, approvals, denials and rollbacks. */
export function PlanSummary({ preview }: { preview: Preview }) {
  const { steps } = preview
  const hosts = [...new Set(steps.flatMap((step) => step.hosts ?? []))]
  const gated = steps.filter(needsApproval)
  const quorums = [...new Set(gated.map((step) => step.gate!.quorum))]
  const denied = steps.filter((step) => step.verdict === 'deny')
  const reversible = steps.filter((step) => step.rollback || isUndoOffered(step))
  const stateOnly = steps.filter((step) => step.effect?.reversal === 'state')
  const partial = steps.filter((step) => step.effect?.reversal === 'partial')
  const irreversible = steps.filter(isIrreversible)
  return (
    <dl className="facts inside plan-summary" aria-label="Plan summary">
      {denied.length > 0 && (
        <>
          <dt>Denied</dt>
          <dd className="tone-bad">{listSteps(denied)}</dd>
        </>
      )}
      <dt>Approvals</dt>
      <dd>{quorums.map((quorum) => `${quorumText(quorum)} for ${listSteps(gated.filter((step) => step.gate!.quorum === quorum))}`).join('; ') || 'none required'}</dd>
      {hosts.length > 0 && (
        <>
          <dt>Hosts</dt>
          <dd>
            {count(hosts.length, 'host')}: {abbreviate(hosts)}
          </dd>
        </>
      )}
      <dt>Rollback</dt>
      <dd>
        {reversible.length > 0 ? `available for ${listSteps(reversible)}` : 'none defined'}
        {stateOnly.length > 0 && `; restores only the state for ${listSteps(stateOnly)}`}
        {partial.length > 0 && `; only in part for ${listSteps(partial)}`}
        {irreversible.length > 0 && <span className="tone-wait">; no automatic undo for {listSteps(irreversible)}</span>}
      </dd>
    </dl>
  )
}
