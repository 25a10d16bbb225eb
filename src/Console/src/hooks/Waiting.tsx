import { useQueryClient } from '@tanstack/react-query'
import { usePages } from '../api/pages'
import { get, remove } from '../api/request'
import { useMe } from '../api/session'
import { Ago } from '../design/Time'
import { confirm } from '../shell/confirm'
import { More } from '../shell/ListPage'
import { UserText } from '../workspace/UserText'

/** The alerts that the hook's limits hold back, in the order in which they start; nothing when none waits. */
export function Waiting({ name }: { name: string }) {
  const path = { id: name }
  const me = useMe()
  const queries = useQueryClient()
  const found = usePages(['hook', name, 'waiting'], (cursor, signal) => get('/api/v1/hooks/{id}/waiting', { params: { path, query: { limit: 20, cursor } }, signal }))
  const items = found.data ?? []
  if (items.length === 0) return null
  const drop = async () => {
    await remove('/api/v1/hooks/{id}/waiting', { params: { path } })
    await queries.invalidateQueries({ queryKey: ['hook', name] })
  }
  return (
    <section className="panel" aria-label="Queued alerts">
      <header>
        <h2>Queued alerts</h2>
        <span className="muted small">These alerts are waiting because the webhook has reached one of its run limits. Their runs will start in the order shown.</span>
        <span className="grow" />
        {me.can('admin') && (
          <button
            type="button"
            className="button small danger"
            onClick={() =>
              confirm({
                title: 'Discard all queued alerts?',
                effect: 'No runs are started for these alerts. The provider may send them again.',
                verb: 'Discard',
                danger: true,
                needsReason: false,
                run: drop,
              })
            }
          >
            Discard all
          </button>
        )}
      </header>
      <ol className="inside">
        {items.map((a) => (
          <li key={`${a.fingerprint} ${a.received_at}`}>
            <UserText>{a.summary || a.fingerprint}</UserText>{' '}
            <span className="small muted">
              <Ago at={a.received_at} />
              {a.ticket_id && <>, ticket <UserText>{a.ticket_id}</UserText></>}
            </span>
          </li>
        ))}
      </ol>
      {found.hasNextPage && (
        <div className="inside">
          <More of={found} />
        </div>
      )}
    </section>
  )
}
