import { useVirtualizer } from '@tanstack/react-virtual'
import { useMemo, useRef, useState } from 'react'
import { get } from '../api/request'
import type { Step, StepHost } from '../api/shapes'
import { Icon } from '../design/Icon'
import { Mark } from '../design/Mark'
import { plain } from '../design/states'
import { count, duration } from '../design/text'
import { HostPages } from './HostPages'
import { countHosts, countStepHosts, countsText, groupOf, hostGroups, hostLook, mostListed, sorted, totalOf, wordOf, type HostGroup } from './hosts'
import { runKey } from './runKey'
import { UserText } from './UserText'

interface Props {
  session: number
  /** The event at which the run is shown; undefined for the present. */
  at: number | undefined
  step: Step
  /** The host whose output alone is shown. */
  chosen: string | undefined
  onChoose: (host: string) => void
}

const isOver = (step: Step) => ['succeeded', 'failed', 'rolled_back', 'skipped'].includes(step.state)

/** What has become of a step on each of its hosts. */
export function StepHosts({ session, at, step, chosen, onChoose }: Props) {
  const hosts = step.hosts ?? []
  if (hosts.length === 0) return null
  const over = isOver(step)
  const counts = countStepHosts(step)
  const path = { id: session, step: step.step_number }
  return (
    <section className="hosts stack tight" aria-label={`Hosts in step ${step.step_number}`}>
      <p className="small muted" hidden={totalOf(counts) === 1}>
        {count(totalOf(counts), 'host')}: {countsText(counts, over)}
      </p>
      {step.host_counts ? (
        <HostPages
          queryKey={[...runKey(session, at), 'step-hosts', step.step_number]}
          fetchPage={(query, signal) => get('/api/v1/executions/{id}/steps/{step}/hosts', { params: { path, query: { ...query, at } }, signal })}
          counts={counts}
          over={over}
        >
          {(host) => <HostRow host={host} over={over} chosen={host.host === chosen} onChoose={onChoose} />}
        </HostPages>
      ) : hosts.length > mostListed ? (
        <ManyHosts hosts={hosts} over={over} chosen={chosen} onChoose={onChoose} />
      ) : (
        <ul className="host-list">
          {hosts.map((h) => (
            <li key={h.host}>
              <HostRow host={h} over={over} chosen={h.host === chosen} onChoose={onChoose} />
            </li>
          ))}
        </ul>
      )}
    </section>
  )
}

/** Hundreds of hosts: found by state or name, those that failed first, and only the rows in sight are in the document. */
function ManyHosts({ hosts, over, chosen, onChoose }: { hosts: readonly StepHost[]; over: boolean; chosen: string | undefined; onChoose: Props['onChoose'] }) {
  const [text, setText] = useState('')
  const [group, setGroup] = useState<HostGroup | null>(null)
  const counts = useMemo(() => countHosts(hosts), [hosts])
  const shown = useMemo(() => sorted(hosts, text, group), [hosts, text, group])
  const box = useRef<HTMLDivElement>(null)
  const rows = useVirtualizer({ count: shown.length, getScrollElement: () => box.current, estimateSize: () => 27, getItemKey: (n) => shown[n]!.host, overscan: 5 })
  return (
    <>
      <div className="row">
        <div className="search grow">
          <Icon name="search" size={14} />
          <input className="input" type="search" placeholder="Find a host" aria-label="Find a host in this step" value={text} onChange={(e) => setText(e.target.value)} />
        </div>
        <select className="input narrow" aria-label="Filter hosts by state" value={group ?? ''} onChange={(e) => setGroup((e.target.value || null) as HostGroup | null)}>
          <option value="">all</option>
          {(Object.keys(hostGroups) as HostGroup[])
            .filter((g) => counts[g] > 0 || g === group)
            .map((g) => (
              <option key={g} value={g}>
                {wordOf(g, over)}
              </option>
            ))}
        </select>
      </div>
      {shown.length === 0 && <p className="small muted">No matching hosts.</p>}
      <div ref={box} className="host-box" tabIndex={0} role="region" aria-label={`${count(shown.length, 'host')}, failed hosts first`}>
        <ul className="host-list" style={{ height: rows.getTotalSize() }}>
          {rows.getVirtualItems().map((item) => {
            const host = shown[item.index]!
            return (
              <li key={item.key} data-index={item.index} ref={rows.measureElement} aria-setsize={shown.length} aria-posinset={item.index + 1} style={{ transform: `translateY(${item.start}px)` }}>
                <HostRow host={host} over={over} chosen={host.host === chosen} onChoose={onChoose} />
              </li>
            )
          })}
        </ul>
      </div>
    </>
  )
}

function HostRow({ host, over, chosen, onChoose }: { host: StepHost; over: boolean; chosen: boolean; onChoose: Props['onChoose'] }) {
  const bad = groupOf(host) === 'failed'
  return (
    <button type="button" className="host" data-host={host.host} data-state={host.state} aria-pressed={chosen} title="Show only this host’s output" onClick={() => onChoose(host.host)}>
      <span className="row wrap">
        <strong className="grow">{host.host}</strong>
        <Mark look={hostLook(host, over)} />
        {host.execution_ms != null && <span className="faint">{duration(host.execution_ms)}</span>}
        {host.exit_code != null && host.exit_code !== 0 && <span className="tone-bad">exit {host.exit_code}</span>}
        {bad && host.reason && host.reason !== 'exit_code' && <span className="tone-bad">{plain(host.reason)}</span>}
      </span>
      {host.detail && (
        <span className="host-said muted">
          <UserText>{host.detail}</UserText>
        </span>
      )}
    </button>
  )
}
