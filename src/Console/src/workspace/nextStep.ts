import { openQuestion } from '../api/queries'
import type { Session } from '../api/shapes'
import { failedStep, hasError } from './failure'

/** Tells the user what to do about a failed or paused run. */
export function describeNextStep(run: Session): string | undefined {
  const step = failedStep(run)
  const isUnknown = step?.outcome === 'unknown'
  if (run.state === 'failed') {
    if (isUnknown) return 'Check on the target whether the step took effect before you run it again.'
    if (run.recap?.outcome === 'partly_applied' && run.undoable_until && !run.undone_by)
      return 'Some changes remain. If a service is down, select Undo first. Then fix the cause, and run it again.'
    if (hasError(step) && run.runbook_id === 'command') return 'Fix the cause, then run the command again from Home.'
    return hasError(step) ? 'Fix the cause, then run it again.' : undefined
  }
  if (run.state !== 'paused' || openQuestion(run)) return undefined
  if (run.directives?.some((directive) => directive.conflict_id))
    return 'Review the other change below. Remove it and retry the rollback, or use More actions to restore anyway or cancel the run.'
  if (run.reason === 'rollback_failed') return 'The change is not fully undone. Fix what stopped the rollback, then retry the rollback.'
  const alternative = run.directives?.some(({ directive }) => directive === 'rollback') ? 'roll back what already ran' : 'cancel the run'
  if (step?.reason === 'rejected') return `Address the approver’s comment and request approval again, or ${alternative}.`
  if (isUnknown) return `Check on the target whether the step took effect. Then retry it, skip it, or ${alternative}.`
  if (hasError(step)) return `Fix the cause and retry the step, or ${alternative}.`
  return `Continue the run when you are ready, or ${alternative}.`
}
