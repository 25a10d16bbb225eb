import type { CommandText } from '../api/shapes'
import { stepLooks, type StateLook } from '../design/states'
import { stepNumbers } from './steps'

/** The fields that approvals and plans share. */
export interface ReversibleStep {
  step_number: number
  command?: CommandText
  fields?: readonly { name: string; value: string }[] | null | undefined
  irreversible: boolean
  read_only?: boolean | undefined
  rollback?: { command: CommandText } | null | undefined
}

export type Reversibility = 'read' | 'automatic' | 'state' | 'partial' | 'rollback' | 'none'

const restoresService = (fields: ReversibleStep['fields']) =>
  fields?.some(({ name, value }) => name === 'restores' && /^the state of the service /m.test(value))

/** A restart cannot be taken back, so its automatic rollback is labelled differently. */
export const relabelRollback = (look: StateLook, step: Pick<ReversibleStep, 'fields'>): StateLook =>
  look === stepLooks['rolled_back'] && restoresService(step.fields) ? { ...look, word: 'State restored' } : look

export function getReversibility({ irreversible, read_only: isReadOnly, rollback, fields, command }: ReversibleStep): Reversibility {
  if (irreversible) return 'none'
  if (!rollback) return isReadOnly ? 'read' : 'none'
  if (!('automatic' in rollback && rollback.automatic)) return 'rollback'
  // These phrases come from `HostChangeItems.Describe` on the server.
  const restores = fields?.find((field) => field.name === 'restores')?.value ?? ''
  if (/^Only these are restored/m.test(restores)) return 'partial'
  return restoresService(fields) || /\brollout\s+restart\b/.test([command].flat().join(' ')) ? 'state' : 'automatic'
}

export const reversibilityLooks: Record<Reversibility, StateLook> = {
  read: { word: 'Read-only', icon: 'eye', tone: 'calm' },
  automatic: { word: 'Can be undone', icon: 'rollback', tone: 'run' },
  state: { word: 'State can be restored', icon: 'rollback', tone: 'run' },
  partial: { word: 'Can be partly undone', icon: 'rollback', tone: 'wait' },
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
  const kinds = new Set(changes.map(getReversibility))
  if (kinds.has('partial')) return { ...reversibilityLooks.partial, detail: 'Cavra restores only what is listed. Other effects remain.' }
  if (kinds.has('rollback')) return { ...reversibilityLooks.rollback, detail: 'Every change has a rollback, which can run until the run ends.' }
  if (kinds.has('state')) return { ...reversibilityLooks.state, detail: 'Cavra saves the previous state, but cannot take back an interruption.' }
  return { ...reversibilityLooks.automatic, detail: 'Cavra saves the previous state and can restore it.' }
}
