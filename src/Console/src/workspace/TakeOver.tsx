import type { ReactNode } from 'react'
import { useCommands } from '../api/commands'
import { useWhy } from '../api/queries'
import type { Session } from '../api/shapes'
import { isWaitingForLock } from '../design/states'
import { confirm } from '../shell/confirm'
import { createTakeoverAction } from './takeoverAction'

/** Appears while a paused run holds a lock that this run needs. */
export function TakeOverButton({ run }: { run: Session }): ReactNode {
  const commands = useCommands()
  const willNeedLocks = run.state === 'waiting_for_approval' && run.steps.some((step) => step.targets?.length)
  const isWaiting = willNeedLocks || isWaitingForLock(run)
  const offers = useWhy(run.session_id, isWaiting).data?.takeover_offers
  if (!isWaiting || !offers?.length) return null
  const action = createTakeoverAction(offers, (reason, isConfirmed) => commands.takeOver(run.session_id, reason, isConfirmed))
  return (
    <button type="button" className="button small" onClick={() => confirm(action.ask)}>
      {action.word}
    </button>
  )
}
