import { useMutation, useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useId, useState, type ReactNode } from 'react'
import { post } from '../api/request'
import type { RemainingChange, UndoOffer } from '../api/wire'
import { Command } from '../design/Command'
import { Dialog } from '../design/Dialog'
import { Wrong } from '../design/Mark'
import { UserText } from './UserText'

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
  const [selected, setSelected] = useState<string[]>([])
  const offer = useQuery({
    queryKey: ['undo-offer', ticket],
    queryFn: () => post('/api/v1/executions/undo/preview', { body: { ticket_id: ticket } }),
    gcTime: 0,
    retry: false,
  })
  const start = useMutation({
    mutationFn: () => post('/api/v1/executions/undo', { body: { ticket_id: ticket, also_undo: selected, reason: reason.trim() } }),
    onSuccess: (undo) => navigate({ to: '/executions/$id', params: { id: String(undo.session_id) } }),
  })
  const hasChanges = (offer.data?.undone.length ?? 0) + selected.length > 0
  const footer = (
    <>
      <button type="button" className="button" onClick={onClose}>Cancel</button>
      <button type="button" className="button primary" disabled={!hasChanges || !reason.trim() || start.isPending} onClick={() => start.mutate()}>
        Preview the undo
      </button>
    </>
  )
  return (
    <Dialog title={`Undo the changes of ${ticket}?`} onClose={onClose} footer={footer} wide>
      <p className="muted">A new run previews what it would restore. Nothing changes until that preview is approved.</p>
      {offer.data && <Changes offer={offer.data} selected={selected} onSelect={setSelected} />}
      <div className="field">
        <label htmlFor={reasonId}>Reason</label>
        <textarea id={reasonId} className="input" data-first maxLength={1000} value={reason} onChange={(event) => setReason(event.target.value)} />
      </div>
      <Wrong>{(offer.error ?? start.error)?.message}</Wrong>
    </Dialog>
  )
}

function Changes({ offer, selected, onSelect }: { offer: UndoOffer; selected: string[]; onSelect: (ids: string[]) => void }) {
  // A queued line has a change for each of its hosts.
  const getKey = (change: RemainingChange) => change.selection_id ?? `${change.session_id} ${change.name}`
  const others = [...new Map(offer.not_undone.map((change) => [getKey(change), change])).values()].reverse()
  const toggle = (id: string) => onSelect(selected.includes(id) ? selected.filter((other) => other !== id) : [...selected, id])
  if (offer.undone.length + others.length === 0) return <p>This ticket has no changes in place.</p>
  return (
    <div className="stack tight" role="group" aria-label="Changes">
      {offer.undone.map((name, index) => (
        <label key={index} className="row">
          <input type="checkbox" checked disabled />
          <Command command={name} inline />
        </label>
      ))}
      {others.map((change) => (
        <label key={getKey(change)} className="row wrap">
          <input type="checkbox" checked={selected.includes(getKey(change))} disabled={!change.selection_id} onChange={() => toggle(getKey(change))} />
          <Command command={change.name} inline />
          <span className="muted small"><UserText>{change.detail}</UserText></span>
        </label>
      ))}
    </div>
  )
}
