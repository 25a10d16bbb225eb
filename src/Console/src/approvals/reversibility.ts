import type { ApprovalItem } from '../api/shapes'
import type { StepEffect } from '../api/wire'
import { sentence, stepLooks, type StateLook } from '../design/states'

/** The fields that approvals and plans share. */
interface StepWithEffect {
  effect?: StepEffect | null | undefined
}

export type Reversibility = StepEffect['reversal'] | 'destroys'

export const isRead = ({ effect }: StepWithEffect): boolean => effect?.action === 'read'

type PlannedChange = StepWithEffect & { irreversible?: boolean | null | undefined; rollback?: unknown }

/** A typed change in a cluster has no rollback, but saves objects for an undo. */
export const isUndoOffered = ({ effect, rollback }: PlannedChange): boolean => !rollback && ['exact', 'state', 'partial'].includes(effect?.reversal ?? '')

export const isIrreversible = (step: PlannedChange): boolean => !!step.irreversible && !isUndoOffered(step)

export function describeMissingRollback(step: PlannedChange): string {
  if (isUndoOffered(step)) return 'on request, from the saved objects'
  return step.irreversible ? 'none: this step is irreversible' : 'none'
}

/** A restart cannot be taken back, so its automatic rollback is labelled differently. */
export const relabelRollback = (look: StateLook, { effect }: StepWithEffect): StateLook =>
  look === stepLooks['rolled_back'] && effect?.reversal === 'state' ? { ...look, word: 'State restored' } : look

export function getReversibility({ effect }: StepWithEffect): Reversibility {
  // A page that stays open during an upgrade can receive a value that it does not know.
  if (!effect || !(effect.reversal in reversibilityLooks)) return 'unknown'
  if (effect.destroys_data) return 'destroys'
  return effect.action === 'unknown' && effect.reversal === 'none' ? 'unknown' : effect.reversal
}

export const reversibilityLooks: Record<Reversibility, StateLook> = {
  not_needed: { word: 'Read-only', icon: 'eye', tone: 'calm' },
  exact: { word: 'Can be undone', icon: 'rollback', tone: 'run' },
  state: { word: 'Can be undone', icon: 'rollback', tone: 'run' },
  partial: { word: 'Can be undone in part', icon: 'rollback', tone: 'wait' },
  command: { word: 'Can be undone', icon: 'rollback', tone: 'run' },
  none: { word: 'No automatic undo', icon: 'noReturn', tone: 'wait' },
  destroys: { word: 'Destroys data', icon: 'noReturn', tone: 'bad' },
  unknown: { word: 'Effect unknown', icon: 'unknown', tone: 'wait' },
}

/** The description of each kind of change, least reversible first. */
const explanations: Record<Reversibility, string> = {
  destroys: 'Cavra cannot bring back what this deletes or overwrites.',
  none: 'Cavra cannot take this back.',
  unknown: 'Cavra cannot rule out a change that stays in place.',
  partial: 'Cavra restores only what is listed. Other changes remain.',
  command: 'Every change has a rollback command.',
  state: 'Cavra can restore the previous state, but not take back a restart or reload.',
  exact: 'Cavra saves the previous state and can restore it.',
  not_needed: 'Nothing changes, so there is nothing to undo.',
}

/** Lists one kind of change for each label among the steps, least reversible first. */
export function listReversibilities(steps: readonly StepWithEffect[]): Reversibility[] {
  const kinds = new Set(steps.filter((step) => !isRead(step)).map(getReversibility))
  const listed = (Object.keys(explanations) as Reversibility[]).filter((kind) => kinds.has(kind))
  return listed.filter((kind, index) => listed.findIndex((other) => reversibilityLooks[other].word === reversibilityLooks[kind].word) === index)
}

/** The effect of a request in the server's words, which Slack and the CLI show too. The least reversible step chooses the look. */
export function summarizeRequest({ runbook_id, steps, recap }: Pick<ApprovalItem, 'runbook_id' | 'steps' | 'recap'>): (StateLook & { detail?: string }) | undefined {
  const label = recap?.effect_label ?? recap?.effect
  if (!label) return undefined
  const [weakest = 'not_needed', ...others] = listReversibilities(steps)
  // For an undo, "No automatic undo" would read as a refusal.
  if (runbook_id === 'undo' && weakest === 'none') return { word: 'Undoes a change', icon: 'rollback', tone: 'run', detail: 'The undo itself has no automatic rollback.' }
  // The request covers only the waiting steps of a runbook.
  if (runbook_id !== 'command' && weakest === 'not_needed') return { ...reversibilityLooks.not_needed, word: 'Read-only step', detail: 'This step changes nothing, but later steps might.' }
  const look = { ...reversibilityLooks[weakest], word: sentence(label) }
  if (others.length > 0) return look
  const restoresObjects = weakest === 'exact' && steps.some((step) => step.fields?.some((field) => field.name === 'cluster'))
  return { ...look, detail: restoresObjects ? 'Cavra can restore the objects that this changes, but not what controllers do next.' : explanations[weakest] }
}
