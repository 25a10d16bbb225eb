import type { PreviewStep } from '../api/shapes'
import { needsApproval } from './PlanSummary'

export interface PlanRow {
  step: PreviewStep
  /** The step's previews that need attention. Its `preview` field describes the others. */
  previews: PreviewStep[]
}

export const needsAttention = (step: PreviewStep): boolean => step.verdict === 'deny' || needsApproval(step)

/** Puts each preview that needs attention into the row of its step, or into its own row if that step is a later batch, which has none. */
export function listPlanRows(steps: readonly PreviewStep[]): PlanRow[] {
  const rows = steps.filter((step) => !step.serves_step).map((step): PlanRow => ({ step, previews: [] }))
  for (const preview of steps.filter((step) => step.serves_step && needsAttention(step))) {
    const owner = rows.find(({ step }) => step.step_number === preview.serves_step)
    if (owner) owner.previews.push(preview)
    else rows.push({ step: preview, previews: [] })
  }
  return rows.sort((a, b) => a.step.step_number - b.step.step_number)
}
