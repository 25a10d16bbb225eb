import { Link, useNavigate } from '@tanstack/react-router'
import type { ReactNode } from 'react'
import { post } from '../api/request'
import type { Session } from '../api/shapes'
import { useNow } from '../design/Time'
import { confirm } from '../shell/confirm'

/** Starts the run that reverses a finished or paused run's automatic changes, for as long as their saved copies exist. */
export function UndoButton({ run }: { run: Session }): ReactNode {
  const navigate = useNavigate()
  const now = useNow(60_000)
  if (run.undone_by)
    return (
      <Link to="/executions/$id" params={{ id: String(run.undone_by) }} className="button small">
        Undone by run {run.undone_by}
      </Link>
    )
  if (!run.undoable_until || Date.parse(run.undoable_until) <= now) return null
  const cancellation = run.state === 'paused' ? 'This run will be cancelled, and cannot be resumed. It keeps its locks for the undo. ' : ''
  const ask = (): void =>
    confirm({
      title: `Undo run ${run.session_id}?`,
      effect: `${cancellation}A new run previews the files, services, objects and rows that it would restore. Nothing is restored until that preview is approved.`,
      verb: cancellation ? 'Cancel run and preview the undo' : 'Preview the undo',
      run: async (reason) => {
        const undo = await post('/api/v1/executions/{id}/undo', { params: { path: { id: run.session_id } }, body: { reason } })
        await navigate({ to: '/executions/$id', params: { id: String(undo.session_id) } })
      },
    })
  return (
    <button type="button" className="button small" onClick={ask}>
      Undo
    </button>
  )
}
