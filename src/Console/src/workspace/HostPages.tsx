import type { QueryKey } from '@tanstack/react-query'
import { useDeferredValue, useState } from 'react'
import { usePages } from '../api/pages'
import { Icon } from '../design/Icon'
import { Wrong } from '../design/Mark'
import { hostGroups, wordOf, type HostGroup } from './hosts'

export interface HostQuery {
  state: string
  text: string
  cursor: string | undefined
}

interface Props<T> {
  queryKey: QueryKey
  fetchPage: (query: HostQuery, signal: AbortSignal) => Promise<{ items: T[]; next_cursor: string | null }>
  counts: Record<HostGroup, number>
  /** Whether the step or run has ended, so that pending hosts are shown as not run. */
  over: boolean
  children: (host: T) => React.ReactNode
}

/** A list of hosts that the server filters and pages. If any host failed, the list starts with the failed ones. */
export function HostPages<T extends { host: string }>({ queryKey, fetchPage, counts, over, children }: Props<T>) {
  const [typed, setTyped] = useState('')
  const [chosenGroup, setGroup] = useState<HostGroup | ''>()
  const text = useDeferredValue(typed.trim())
  const group = chosenGroup ?? (counts.failed > 0 && text === '' ? 'failed' : '')
  const state = group === 'open' ? 'pending' : group
  const pages = usePages([...queryKey, state, text], (cursor, signal) => fetchPage({ state, text, cursor }, signal))
  return (
    <>
      <div className="row">
        <div className="search grow">
          <Icon name="search" size={14} />
          <input className="input" type="search" placeholder="Find a host" aria-label="Find a host" maxLength={200} value={typed} onChange={(e) => setTyped(e.target.value)} />
        </div>
        <select className="input narrow" aria-label="Filter hosts by state" value={group} onChange={(e) => setGroup(e.target.value as HostGroup | '')}>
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
      {pages.error && <Wrong>{`Could not load the hosts: ${pages.error.message}`}</Wrong>}
      {pages.data?.length === 0 && <p className="small muted">No matching hosts.</p>}
      <div className="host-pages" tabIndex={0} role="region" aria-label="Matching hosts" aria-busy={pages.isPending}>
        <ul className="host-list">
          {pages.data?.map((host) => (
            <li key={host.host}>{children(host)}</li>
          ))}
        </ul>
        {pages.hasNextPage && (
          <button type="button" className="button small" disabled={pages.isFetchingNextPage} onClick={() => void pages.fetchNextPage()}>
            Show more hosts
          </button>
        )}
      </div>
    </>
  )
}
