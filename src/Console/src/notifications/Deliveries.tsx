import { useMutation, useQueryClient } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useEffect, useState } from 'react'
import { usePages } from '../api/pages'
import { get, post } from '../api/request'
import type { NotificationView } from '../api/wire'
import { Mark, Wrong } from '../design/Mark'
import { Panel } from '../design/Panel'
import { lookOf, type StateLook } from '../design/states'
import { count } from '../design/text'
import { Ago } from '../design/Time'
import { formatRunName } from '../executions/profiles'
import { More } from '../shell/ListPage'
import { UserText } from '../workspace/UserText'

const looks: Record<string, StateLook> = {
  dead: { word: 'Failed', icon: 'failed', tone: 'bad' },
  pending: { word: 'Pending', icon: 'queued', tone: 'wait' },
  delivered: { word: 'Delivered', icon: 'completed', tone: 'ok' },
}

/** The notifications that were sent to connectors, newest first. */
export function Deliveries() {
  const [state, setState] = useState('all')
  const deliveries = usePages(['notifications', 'deliveries', state], (cursor, signal) => get('/api/v1/notifications', { params: { query: { state, limit: 20, cursor } }, signal }))
  const { data, refetch } = deliveries
  const hasPending = data?.some((delivery) => delivery.state === 'pending')
  useEffect(() => {
    // Delivery results produce no change notification.
    const timer = hasPending ? setInterval(() => void refetch({ cancelRefetch: false }), 1500) : undefined
    return () => clearInterval(timer)
  }, [hasPending, refetch])
  const filter = (
    <select className="input narrow" aria-label="Delivery state" value={state} onChange={(e) => setState(e.target.value)}>
      <option value="all">All</option>
      {Object.entries(looks).map(([value, { word }]) => (
        <option key={value} value={value}>
          {word}
        </option>
      ))}
    </select>
  )
  return (
    <>
      <Panel title="Deliveries" tools={filter}>
        <Wrong className="inside">{deliveries.error?.message}</Wrong>
        {data?.length === 0 && <p className="inside muted">No {state === 'all' ? 'recent' : lookOf(looks, state).word.toLowerCase()} notifications.</p>}
        <ul className="item-list">{data?.map((delivery) => <Delivery key={delivery.notification_id} delivery={delivery} />)}</ul>
      </Panel>
      <More of={deliveries}>Show older deliveries</More>
    </>
  )
}

function Delivery({ delivery }: { delivery: NotificationView }) {
  const queries = useQueryClient()
  const resend = useMutation({
    mutationFn: () => post('/api/v1/notifications/{id}/resend', { params: { path: { id: String(delivery.notification_id) } }, body: {} }),
    onSuccess: () => queries.invalidateQueries({ queryKey: ['notifications'] }),
  })
  return (
    <li data-notification={delivery.notification_id}>
      <span className="item-state">
        <Mark look={lookOf(looks, delivery.state)} />
      </span>
      <div className="item-text">
        <span className="mono">{delivery.event}</span> to <strong>{delivery.connector}</strong>{' '}
        {delivery.session_id && (
          <Link to="/executions/$id" params={{ id: String(delivery.session_id) }}>
            <UserText>{formatRunName(delivery)}</UserText>
          </Link>
        )}
        {delivery.last_error && delivery.attempts > 0 && (
          <div className="small tone-bad">
            <UserText>{delivery.last_error}</UserText> ({count(delivery.attempts, 'attempt')})
          </div>
        )}
        <Wrong>{resend.error?.message}</Wrong>
      </div>
      <span className="small faint">
        <Ago at={delivery.created_at} />
      </span>
      {delivery.state === 'dead' && (
        <button type="button" className="button small" disabled={resend.isPending} onClick={() => resend.mutate()}>
          Resend
        </button>
      )}
    </li>
  )
}
