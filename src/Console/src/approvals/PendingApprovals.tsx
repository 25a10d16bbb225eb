import { useState, type ReactNode } from 'react'
import type { ApprovalItem } from '../api/shapes'
import { Empty } from '../design/Mark'
import { count } from '../design/text'
import { ApprovalCard } from './ApprovalCard'
import { updateSlots } from './slots'

/** The pending requests. Only the user removes or reorders them, so that a click never lands on a different one. */
export function PendingApprovals({ items }: { items: readonly ApprovalItem[] }): ReactNode {
  const [shown, setShown] = useState(() => ({ items, slots: updateSlots([], items) }))
  if (shown.items !== items) setShown({ items, slots: updateSlots(shown.slots, items) })
  if (shown.slots.length === 0) {
    return (
      <div className="panel">
        <Empty icon="completed" title="No pending approvals">
          <p>Steps that require approval appear here, with the time left to review them. This page updates automatically.</p>
        </Empty>
      </div>
    )
  }
  const hasClosed = shown.slots.some((slot) => slot.isClosed)
  return (
    <>
      <div className="row">
        <h2 className="grow">{count(items.filter((item) => item.eligible).length, 'approval')} waiting for you</h2>
        <button type="button" className="button small" disabled={!hasClosed} onClick={() => setShown({ items, slots: updateSlots([], items) })}>
          Clear closed
        </button>
      </div>
      {shown.slots.map(({ key, item, isClosed }) => <ApprovalCard key={key} item={item} isOpen hasClosed={isClosed} />)}
    </>
  )
}
