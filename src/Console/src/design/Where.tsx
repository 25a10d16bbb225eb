import { useState } from 'react'
import type { InputFile, Rollout } from '../api/shapes'
import type { TargetReference } from '../targets/kind'
import { describeTarget } from '../targets/reference'
import { Visible } from './Command'
import { findFolderName } from './folders'
import { count } from './text'

const shownNames = 20

export interface Place {
  target?: TargetReference | null | undefined
  connector?: string | null | undefined
  hosts?: readonly string[] | null | undefined
  /** As whom and where each of them is logged in to: `deploy@10.0.0.7`. */
  logins?: readonly string[] | null | undefined
  rollout?: Rollout | null | undefined
  /** How many hosts there are, when not all are named. */
  host_count?: number | null | undefined
}

/**
 * Where a step acts: the sandbox, or every host by its name and login, and in which order they are taken.
 * @param all Shows the names of all hosts, when `place` has only the first ones.
 */
export function Where({ place, all }: { place: Place; all?: (() => React.ReactNode) | undefined }) {
  if (place.target) return <Visible>{describeTarget(place.target)}</Visible>
  const hosts = place.hosts ?? []
  if (hosts.length === 0) return <>{placeText(place.connector)}</>
  const number = place.host_count ?? hosts.length
  return (
    <>
      {count(number, 'host')} over SSH (no sandbox): <HostNames hosts={hostTexts(place)} number={number} all={all} />
      {place.rollout && hosts.length > 1 && <div className="muted">{rolloutText(place.rollout)}</div>}
    </>
  )
}

/** Each host by its name, with the login where that is known. */
export const hostTexts = ({ hosts, logins }: Pick<Place, 'hosts' | 'logins'>): string[] =>
  (hosts ?? []).map((host, n) => (logins?.[n] ? `${host} (${logins[n]})` : host))

/** What else a step locks: its hosts are named already. */
export const otherTargets = (targets: readonly string[], hosts: readonly string[]): string[] => {
  const named = new Set(hosts.map((h) => `host:${h}`))
  return targets.filter((t) => !named.has(t))
}

const places: Record<string, string> = { command: 'the worker, in a sandbox', host: 'the worker’s machine', ssh: 'hosts over SSH', sql: 'a database', database: 'a database', http: 'an HTTP service' }

export const placeText = (connector: string | null | undefined): string => places[connector ?? 'command'] ?? connector!

/** All of them can be read: who approves must be able to see each. As one text, a thousand names cost nothing. */
export function HostNames({ hosts, number, all }: { hosts: readonly string[]; number: number; all?: (() => React.ReactNode) | undefined }) {
  const [open, setOpen] = useState(false)
  if (number <= shownNames)
    return (
      <span className="mono">
        <Visible>{hosts.join(', ')}</Visible>
      </span>
    )
  return (
    <details className="host-names" onToggle={(e) => setOpen(e.currentTarget.open)}>
      <summary>
        <span className="mono">{hosts.slice(0, 3).join(', ')}</span> and {(number - 3).toLocaleString('en')} more
      </summary>
      <span className="mono">{number === hosts.length || !all ? hosts.join(', ') : open && all()}</span>
    </details>
  )
}

/** `1 first, then 2 at a time; stops after 1 failure`. */
export function rolloutText({ at_once, canary, stop_after }: Rollout): string {
  const first = canary > 0 ? `${canary} first, then ` : ''
  const text = `${first}${at_once === 1 ? 'one at a time' : `${at_once} at a time`}; stops after ${count(stop_after, 'failure')}`
  return text.charAt(0).toUpperCase() + text.slice(1)
}

/** Files that a step is given, as people agree to them. */
export const fileTexts = (files: readonly InputFile[] | null | undefined): string[] =>
  (files ?? []).map((file) => {
    const folder = findFolderName(file)
    const source = file.input.startsWith('stdin-') ? file.name : `the file ${file.name}`
    return folder ? `uses the folder ${folder}` : `reads ${source}, ${file.size} bytes, SHA-256 ${file.sha256}`
  })
