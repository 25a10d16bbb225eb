import { useEffect, useState } from 'react'
import { useWhy } from '../api/queries'
import type { Session, Why } from '../api/shapes'
import { isScheduled, isWaitingForLock } from '../design/states'

/** An ordinary assignment, or a step's begin, takes a moment and needs no explanation. */
const moment = 500

/** What the API says of a run that should go on and does not: it has no worker, or what it acts on belongs to another run. */
export function useWait(session: Session): Why | undefined {
  const idle = session.state === 'executing' && !session.steps.some((s) => s.state === 'running' && s.started_at)
  const waits = idle || (session.state === 'queued' && !isScheduled(session, Date.now())) || session.state === 'assigning_worker'
  const [isOverdue, setOverdue] = useState(false)
  useEffect(() => {
    setOverdue(false)
    if (!waits) return
    const timer = setTimeout(() => setOverdue(true), moment)
    return () => clearTimeout(timer)
  }, [waits])
  const lasts = isOverdue || isWaitingForLock(session)
  const why = useWhy(session.session_id, waits && lasts).data
  if (!waits || !lasts || !why || why.state !== session.state) return undefined
  return why.locks.length > 0 || (!why.workers.some((w) => w.fits) && (!idle || why.workers.length > 0)) ? why : undefined
}
