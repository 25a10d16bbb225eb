import { useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { post } from '../api/request'
import { useMe } from '../api/session'
import type { BreakGlass } from '../api/shapes'
import { useBreakGlass } from '../approvals/glass'
import { useDraft, useDraftState } from '../design/drafts'
import { Icon } from '../design/Icon'
import { Empty, Mark, Note, Wrong } from '../design/Mark'
import { lookOf, type StateLook } from '../design/states'
import { Ago, Countdown } from '../design/Time'
import { PersonName } from '../people/names'
import { confirm } from '../shell/confirm'
import { UserText } from '../workspace/UserText'

const looks: Record<string, StateLook> = {
  requested: { word: 'Waiting for a second admin', icon: 'waiting', tone: 'wait' },
  active: { word: 'Active', icon: 'glass', tone: 'bad' },
  expired: { word: 'Expired, needs review', icon: 'clock', tone: 'wait' },
  reviewed: { word: 'Reviewed', icon: 'completed', tone: 'ok' },
}

/** Only access that was active needs a review. */
function getLook({ state, confirmed_at: confirmedAt, declined_by: declinedBy, requested_by: requestedBy }: BreakGlass): StateLook {
  if (declinedBy) return { word: declinedBy === requestedBy ? 'Withdrawn' : 'Rejected', icon: 'cancelled', tone: 'calm' }
  if (state === 'expired' && !confirmedAt) return { word: 'Expired unconfirmed', icon: 'clock', tone: 'calm' }
  return lookOf(looks, state)
}

/** Emergency access: one admin asks, another confirms, an auditor closes it. */
export function BreakGlassPage() {
  const me = useMe()
  const all = useBreakGlass().data?.items
  return (
    <div className="page narrow-page">
      <div className="page-title">
        <h1>Break-glass</h1>
      </div>
      <p className="muted">
        Use break-glass access when no approver is available. An admin can then approve or reject steps for one ticket, for up to four hours. Each
        decision is flagged. Nobody can use break-glass access again until the previous use has been reviewed. Emergency changes by on-call engineers
        are also reviewed here.
      </p>
      {me.can('admin') && <Ask />}
      {all?.length === 0 && (
        <div className="panel">
          <Empty icon="glass" title="No break-glass requests" />
        </div>
      )}
      {all?.map((g) => (
        <Item key={g.break_glass_id} glass={g} />
      ))}
    </div>
  )
}

function useChange() {
  const queries = useQueryClient()
  return async (changed: Promise<unknown>) => {
    await changed
    await queries.invalidateQueries({ queryKey: ['break-glass'] })
  }
}

const emptyRequest = { ticket_id: '', reason: '', hours: 1 }

function Ask() {
  const change = useChange()
  const [fields, setFields] = useDraftState(useDraft('break-glass'), 'fields', emptyRequest)
  const [problem, setProblem] = useState<string>()
  const set = (part: Partial<typeof fields>) => setFields((f) => ({ ...f, ...part }))
  const ask = async () => {
    setProblem(undefined)
    try {
      // Clear the form as soon as the request exists, so that another click cannot repeat it.
      await change(post('/api/v1/break-glass', { body: fields }).then(() => setFields(emptyRequest)))
    } catch (e) {
      setProblem((e as Error).message)
    }
  }
  return (
    <form
      className="panel"
      aria-label="Request access"
      onSubmit={(e) => {
        e.preventDefault()
        void ask()
      }}
    >
      <div className="inside stack">
        <div className="row wrap">
          <input
            className="input narrow"
            required
            maxLength={200}
            aria-label="Ticket"
            placeholder="Ticket"
            value={fields.ticket_id}
            onChange={(e) => set({ ticket_id: e.target.value })}
          />
          <select className="input narrow" aria-label="Duration" value={fields.hours} onChange={(e) => set({ hours: Number(e.target.value) })}>
            {[1, 2, 3, 4].map((h) => (
              <option key={h} value={h}>
                {h === 1 ? '1 hour' : `${h} hours`}
              </option>
            ))}
          </select>
          <input
            className="input narrow grow"
            required
            maxLength={1000}
            aria-label="Reason"
            placeholder="Reason"
            value={fields.reason}
            onChange={(e) => set({ reason: e.target.value })}
          />
          <button type="submit" className="button danger">
            <Icon name="glass" /> Request access
          </button>
        </div>
        <p className="small muted">A second admin must confirm the request before it becomes active. Both names are recorded in the audit log.</p>
        <Wrong>{problem}</Wrong>
      </div>
    </form>
  )
}

function Item({ glass }: { glass: BreakGlass }) {
  const me = useMe()
  const change = useChange()
  const id = glass.break_glass_id
  const declineVerb = glass.requested_by === me.subject ? 'Withdraw' : 'Reject'
  const decline = () =>
    confirm({
      title: `${declineVerb} the break-glass request for ${glass.ticket_id}?`,
      effect: 'Nobody can confirm the request afterward.',
      verb: declineVerb,
      needsReason: false,
      run: () => change(post('/api/v1/break-glass/{id}/decline', { params: { path: { id } }, body: {} })),
    })
  return (
    <article className="panel inbox-item" data-break-glass={id}>
      <div className="row wrap">
        <strong className="inbox-ticket">
          <UserText>{glass.ticket_id}</UserText>
        </strong>
        <Mark look={getLook(glass)} chip />
        {(glass.state === 'requested' || glass.state === 'active') && (
          <span className="muted">
            <Countdown to={glass.expires_at} /> left
          </span>
        )}
        <span className="grow" />
        {glass.state === 'requested' && me.can('admin') && glass.requested_by !== me.subject && (
          <button
            type="button"
            className="button danger small"
            onClick={() =>
              confirm({
                title: `Confirm break-glass access for ${glass.ticket_id}?`,
                effect: 'Access becomes active immediately. Admins can then approve or reject this ticket’s steps.',
                verb: 'Confirm',
                danger: true,
                needsReason: false,
                run: () => change(post('/api/v1/break-glass/{id}/confirm', { params: { path: { id } }, body: {} })),
              })
            }
          >
            Confirm
          </button>
        )}
        {glass.state === 'requested' && me.can('admin') && <button type="button" className="button small" onClick={decline}>{declineVerb}</button>}
        {glass.confirmed_at && glass.state !== 'reviewed' && me.can('auditor') && (
          <button
            type="button"
            className="button small"
            onClick={() =>
              confirm({
                title: 'Complete the review?',
                effect: 'Your reason is saved with the review. If break-glass access is still active, it ends immediately.',
                verb: 'Complete review',
                run: (notes) => change(post('/api/v1/break-glass/{id}/review', { params: { path: { id } }, body: { notes } })),
              })
            }
          >
            Review
          </button>
        )}
      </div>
      <p>
        <UserText>{glass.reason}</UserText>
      </p>
      {glass.session_id && (
        <p className="small">
          <PersonName subject={glass.requested_by} /> was on call and made an emergency change in{' '}
          <Link to="/executions/$id" params={{ id: String(glass.session_id) }}>
            run {glass.session_id}
          </Link>
          . Approvers bypassed: {glass.not_asked?.join(', ') || 'none'}.
        </p>
      )}
      <p className="small muted">
        {glass.is_login ? 'Issued by root for' : 'Requested by'} <PersonName subject={glass.requested_by} /> <Ago at={glass.requested_at} />
        {glass.confirmed_by && <>, confirmed by <PersonName subject={glass.confirmed_by} /></>}
        {glass.declined_by && <>, declined by <PersonName subject={glass.declined_by} /></>}
        {glass.reviewed_by && <>, reviewed by <PersonName subject={glass.reviewed_by} />: <UserText>{glass.notes ?? ''}</UserText></>}
      </p>
      {glass.review_overdue && (
        <Note tone="bad" icon="clock">
          The review is overdue.{!glass.session_id && !glass.is_login && ' Break-glass access is unavailable until the review is complete.'}
        </Note>
      )}
    </article>
  )
}
