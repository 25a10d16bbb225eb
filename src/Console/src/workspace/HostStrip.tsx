import { useMemo } from 'react'
import { live } from '../api/queries'
import { get } from '../api/request'
import type { Session } from '../api/shapes'
import { Icon } from '../design/Icon'
import { lookOf, stepLooks } from '../design/states'
import { HostPages } from './HostPages'
import { countsText, hostGroups, hostOverviewOf, inOrder, mostListed, toRunHost, totalOf, wordOf, type GroupCounts, type HostGroup, type RunHost } from './hosts'
import { runKey } from './runKey'
import { deferUntilClick } from '../design/deferred'
import './strip.css'

const Popup = deferUntilClick(async () => (await import('../design/Popup')).Popup)

interface Props {
  session: Session
  /** The event at which the run is shown; undefined for the present. */
  at: number | undefined
  /** The host whose output alone is shown. */
  chosen: string | undefined
  onChoose: (host: string, step: number) => void
}

/** How far a run is on each of its hosts, in one line. Of many, those that failed or run are named and the rest is counted. */
export function HostStrip({ session, at, chosen, onChoose }: Props) {
  const { counts, hosts } = useMemo(() => hostOverviewOf(session), [session])
  if (totalOf(counts) < 2) return null
  const over = !live(session)
  const named = hosts.filter((h) => h.group === 'failed' || h.group === 'running').slice(0, mostListed)
  // The server counts a host as succeeded even if later steps are left for it.
  const isComplete = session.state === 'completed'
  const getLook = (group: HostGroup) => (group === 'succeeded' && !isComplete ? 'running' : hostGroups[group].look)
  return (
    <section className="host-strip" aria-label="Hosts in this run">
      <span className="pips" aria-hidden>
        {inOrder.map((group) => counts[group] > 0 && <span key={group} className={`pip pip-${getLook(group)}`} style={{ flexGrow: counts[group] }} />)}
      </span>
      <span className="small muted">{countsText(counts, over).replace('succeeded', isComplete ? 'succeeded' : 'without errors so far')}</span>
      <Popup label="All hosts">
        <AllHosts session={session} at={at} counts={counts} chosen={chosen} onChoose={onChoose} />
      </Popup>
      <ul>
        {named.map((h) => (
          <li key={h.host}>
            <Cell host={h} over={over} chosen={h.host === chosen} onChoose={onChoose} />
          </li>
        ))}
      </ul>
    </section>
  )
}

function AllHosts({ session, at, counts, chosen, onChoose }: Props & { counts: GroupCounts }) {
  const id = session.session_id
  const over = !live(session)
  return (
    <div className="all-hosts stack tight">
      <HostPages queryKey={[...runKey(id, at), 'hosts']} fetchPage={(query, signal) => get('/api/v1/executions/{id}/hosts', { params: { path: { id }, query: { ...query, at } }, signal })} counts={counts} over={over}>
        {(host) => <Cell host={toRunHost(host)} over={over} chosen={host.host === chosen} onChoose={onChoose} />}
      </HostPages>
    </div>
  )
}

function Cell({ host, over, chosen, onChoose }: { host: RunHost; over: boolean; chosen: boolean; onChoose: Props['onChoose'] }) {
  const look = lookOf(stepLooks, host.group === 'succeeded' && host.done < host.steps ? 'pending' : hostGroups[host.group].look)
  const failure = [host.failure?.exit_code ? `exit ${host.failure.exit_code}` : '', host.failure?.state === 'rolled_back' ? 'rolled back' : ''].filter(Boolean).join(', ')
  const word = `${wordOf(host.group, over)}${failure && `, ${failure}`}${host.steps > 1 ? `, ${host.done} of ${host.steps} steps done` : ''}`
  return (
    <button type="button" className={`host-cell tone-${look.tone}`} data-state={host.group} aria-pressed={chosen} title={`${host.host}: ${word}`} onClick={() => onChoose(host.host, host.at)}>
      <Icon name={look.icon} size={13} />
      <span>{host.host}</span>
      {failure && <small aria-hidden>{failure}</small>}
      {host.done > 0 && host.done < host.steps && (
        <small className="faint" aria-hidden>
          {host.done}/{host.steps}
        </small>
      )}
      <span className="unseen">, {word}</span>
    </button>
  )
}
