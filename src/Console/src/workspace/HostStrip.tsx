import { useMemo } from 'react'
import { live } from '../api/queries'
import type { Session } from '../api/shapes'
import { Icon } from '../design/Icon'
import { lookOf, stepLooks } from '../design/states'
import { hostGroups, hostsOfRun, inOrder, mostListed, wordOf, type RunHost } from './hosts'
import './strip.css'

interface Props {
  session: Session
  /** The host whose output alone is shown. */
  chosen: string | undefined
  onChoose: (host: string, step: number) => void
}

/** How far a run is on each of its hosts, in one line. Of many, those that failed or run are named and the rest is counted. */
export function HostStrip({ session, chosen, onChoose }: Props) {
  const hosts = useMemo(() => hostsOfRun(session), [session])
  if (hosts.length < 2) return null
  const over = !live(session)
  const counts = inOrder.map((group) => ({ group, number: hosts.filter((h) => h.group === group).length })).filter((g) => g.number > 0)
  const isLong = hosts.length > mostListed
  const named = isLong ? hosts.filter((h) => h.group === 'failed' || h.group === 'running').slice(0, mostListed) : hosts
  return (
    <section className="host-strip" aria-label="Hosts in this run">
      {isLong && (
        <span className="pips" aria-hidden>
          {counts.map((c) => (
            <span key={c.group} className={`pip pip-${hostGroups[c.group].look}`} style={{ flexGrow: c.number }} />
          ))}
        </span>
      )}
      <span className="small muted">{counts.map((c) => `${c.number.toLocaleString('en')} ${wordOf(c.group, over)}`).join(', ')}</span>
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

function Cell({ host, over, chosen, onChoose }: { host: RunHost; over: boolean; chosen: boolean; onChoose: Props['onChoose'] }) {
  const look = lookOf(stepLooks, hostGroups[host.group].look)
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
