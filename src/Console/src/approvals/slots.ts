import type { ApprovalItem } from '../api/shapes'

/** A request's place on the Approvals page. */
export interface Slot {
  key: string
  item: ApprovalItem
  isClosed: boolean
}

/** Beyond this, closed requests are dropped. */
const maxSlots = 400

/** Identifies what a run asks for. It stays the same when an expired request is renewed. */
export const getRequestKey = (request: Pick<ApprovalItem, 'step_numbers' | 'digest'>): string => `${request.step_numbers[0]} ${request.digest}`

/** Keeps every request in its place, even when it closes. New ones go last, starting with those that the user can decide. */
export function updateSlots(slots: readonly Slot[], pending: readonly ApprovalItem[]): Slot[] {
  const kept = slots.filter((slot) => slots.length < maxSlots || !slot.isClosed)
  const updated = new Map(kept.map((slot) => [slot.key, { ...slot, isClosed: true }]))
  for (const item of pending.toSorted((a, b) => Number(b.eligible) - Number(a.eligible))) {
    const key = `${item.session_id} ${getRequestKey(item)}`
    updated.set(key, { key, item, isClosed: false })
  }
  return [...updated.values()]
}
