import { isExcerpt } from '../api/brief'
import type { Session, Step } from '../api/shapes'
import type { Tone } from '../design/states'
import { getReversibility } from './reversibility'

const needsApproval = (step: Step) => step.approval_policy !== 'none' && step.approval_policy !== 'automatic'

/** Says that a request is not the run's last one, and names the first later step without an undo. */
export function describeCoverage(run: Pick<Session, 'steps' | 'summary'>, requested: readonly number[]): { text: string; tone: Tone } | undefined {
  const covered = new Set(requested)
  const steps = run.steps.filter((step) => covered.has(step.step_number) || !step.serves_step)
  const later = steps.filter((step) => step.state === 'pending' && needsApproval(step) && !covered.has(step.step_number))
  if (later.length === 0) return undefined
  const share = isExcerpt(run) ? 'only part of the run' : `${covered.size} of ${steps.length} steps`
  const text = `This request covers ${share}. Later steps need another approval`
  const permanent = later.find((step) => ['none', 'destroys'].includes(getReversibility(step)))
  if (permanent) return { text: `${text}, and “${permanent.name}” has no automatic undo.`, tone: 'wait' }
  return { text: `${text}.`, tone: 'calm' }
}
