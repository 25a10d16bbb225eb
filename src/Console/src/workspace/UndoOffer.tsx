import { keepPreviousData, useMutation, useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useId, useState, type ReactNode } from 'react'
import { post } from '../api/request'
import type { UndoChoice } from '../api/wire'
import { Command } from '../design/Command'
import { Dialog } from '../design/Dialog'
import { UserText } from './UserText'

const MAX_TARGETS = 4

/** Lists the changes of a ticket, and starts one run that undoes the selected ones. */
export function UndoTicketButton({ ticket }: { ticket: string }): ReactNode {
  const [isOpen, setOpen] = useState(false)
  return (
    <>
      <button type="button" className="button" onClick={() => setOpen(true)}>Undo changes</button>
      {isOpen && <UndoDialog ticket={ticket} onClose={() => setOpen(false)} />}
    </>
  )
}

function UndoDialog({ ticket, onClose }: { ticket: string; onClose: () => void }) {
  const navigate = useNavigate()
  const reasonId = useId()
  const [reason, setReason] = useState('')
  // The server decides the rest, because leaving one change out can protect earlier ones.
  const [picks, setPicks] = useState<Record<string, boolean>>({})
  const ids = Object.keys(picks)
  const selection = { ticket_id: ticket, also_undo: ids.filter((id) => picks[id]), leave_out: ids.filter((id) => !picks[id]) }
  const start = useMutation({
    mutationFn: () => post('/api/v1/executions/undo', { body: { ...selection, reason: reason.trim() } }),
    onSuccess: (undo) => navigate({ to: '/executions/$id', params: { id: String(undo.session_id) } }),
  })
  const offer = useQuery({
    queryKey: ['undo-offer', selection],
    queryFn: () => post('/api/v1/executions/undo/preview', { body: selection }),
    // Once the undo has started, the ticket is busy.
    enabled: start.isIdle || start.isError,
    placeholderData: keepPreviousData,
    gcTime: 0,
    retry: false,
  })
  const hasChanges = !offer.isPlaceholderData && !!offer.data?.changes.some((change) => change.is_selected)
  const pick = (id: string, isSelected: boolean) => setPicks({ ...picks, [id]: isSelected })
  const footer = (
    <>
      <button type="button" className="button" onClick={onClose}>Cancel</button>
      <button type="button" className="button primary" disabled={!hasChanges || !reason.trim() || start.isPending} onClick={() => start.mutate()}>
        Preview the undo
      </button>
    </>
  )
  return (
    <Dialog title={`Undo the changes of ${ticket}?`} onClose={onClose} footer={footer} problem={(offer.error ?? start.error)?.message} wide>
      <p className="muted">A new run previews what it would restore. Nothing changes until that preview is approved.</p>
      {offer.data && <Changes changes={offer.data.changes} pending={offer.isPlaceholderData ? picks : {}} onPick={pick} />}
      <div className="field">
        <label htmlFor={reasonId}>Reason</label>
        <textarea id={reasonId} className="input" data-first maxLength={1000} value={reason} onChange={(event) => setReason(event.target.value)} />
      </div>
    </Dialog>
  )
}

interface ChangesProps {
  changes: UndoChoice[]
  /** The choices that the server has not answered yet. */
  pending: Record<string, boolean>
  onPick: (id: string, isSelected: boolean) => void
}

function Changes({ changes, pending, onPick }: ChangesProps) {
  if (changes.length === 0) return <p>This ticket has no changes in place.</p>
  return (
    <div className="stack tight" role="group" aria-label="Changes">
      {changes.map(({ selection_id: id, ...change }, index) => (
        <label key={id ?? index} className="undo-choice">
          <input
            type="checkbox"
            checked={pending[id ?? ''] ?? change.is_selected}
            disabled={!id}
            onChange={(event) => id && onPick(id, event.target.checked)}
          />
          <span>
            <Command command={change.name} inline />
          </span>
          <span className="muted small">
            <UserText>{describeChange(change)}</UserText>
          </span>
        </label>
      ))}
    </div>
  )
}

function describeChange({ changed_at: at, targets, session_id: run, detail }: UndoChoice): string {
  const time = at && new Date(at).toLocaleString(undefined, { dateStyle: 'medium', timeStyle: 'short' })
  const others = targets.length > MAX_TARGETS ? ` and ${targets.length - MAX_TARGETS} more` : ''
  return [targets.slice(0, MAX_TARGETS).join(', ') + others, time, `run ${run}`, detail].filter(Boolean).join(' · ')
}
