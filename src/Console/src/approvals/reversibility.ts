import type { CommandText } from '../api/shapes'
import type { StateLook } from '../design/states'
import { stepNumbers } from './steps'

/** The fields that approvals and plans share. */
export interface ReversibleStep {
  step_number: number
  irreversible: boolean
  read_only?: boolean | undefined
  rollback?: { command: CommandText } | null | undefined
}

export type Reversibility = 'read' | 'automatic' | 'rollback' | 'none'

export function getReversibility({ irreversible, read_only: isReadOnly, rollback }: ReversibleStep): Reversibility {
  if (irreversible) return 'none'
  if (!rollback) return isReadOnly ? 'read' : 'none'
  return 'automatic' in rollback && rollback.automatic ? 'automatic' : 'rollback'
}

export const reversibilityLooks: Record<Reversibility, StateLook> = {
  read: { word: 'Read-only', icon: 'eye', tone: 'calm' },
  automatic: { word: 'Can be undone', icon: 'rollback', tone: 'run' },
  rollback: { word: 'Can be rolled back', icon: 'rollback', tone: 'run' },
  none: { word: 'Cannot be undone', icon: 'noReturn', tone: 'bad' },
}

/** Says whether the steps can be undone together. The weakest step decides. */
export function summarizeReversibility(steps: readonly ReversibleStep[]): StateLook & { detail: string } {
  const changes = steps.filter((step) => getReversibility(step) !== 'read')
  const permanent = changes.filter((step) => getReversibility(step) === 'none').map((step) => step.step_number)
  if (changes.length === 0) return { ...reversibilityLooks.read, detail: 'Nothing changes, so there is nothing to undo.' }
  if (permanent.length === changes.length) return { ...reversibilityLooks.none, detail: 'There is no rollback.' }
  if (permanent.length > 0) {
    const subject = permanent.length === 1 ? `Step ${permanent[0]} has` : `Steps ${stepNumbers(permanent)} have`
    return { ...reversibilityLooks.none, word: 'Cannot be fully undone', detail: `${subject} no rollback.` }
  }
  return changes.every((step) => getReversibility(step) === 'automatic')
    ? { ...reversibilityLooks.automatic, detail: 'Cavra saves the previous state and can restore it.' }
    : { ...reversibilityLooks.rollback, detail: 'Every change has a rollback, which can run until the run ends.' }
}
