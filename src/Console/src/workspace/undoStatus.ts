import type { Session } from '../api/shapes'
import { reversibilityLooks } from '../approvals/reversibility'
import type { StateLook } from '../design/states'

const styles: Record<string, Omit<StateLook, 'word'>> = {
  possible: reversibilityLooks.exact,
  partial: reversibilityLooks.partial,
  undone: reversibilityLooks.exact,
  manual: { icon: 'rollback', tone: 'calm' },
}

const formatTime = (time: string) => new Date(time).toLocaleString('en', { dateStyle: 'medium', timeStyle: 'short' })

/** Styles the server's undo status, and adds its deadline in local time. */
export function undoLook({ recap, undoable_until: expiry }: Session): (StateLook & { detail: string }) | undefined {
  if (!recap?.undo) return undefined
  const { status, label, detail } = recap.undo
  const deadline = expiry ? `until ${formatTime(expiry)}` : ''
  return { icon: 'noReturn', tone: 'calm', ...styles[status], word: label, detail: detail ?? deadline }
}
