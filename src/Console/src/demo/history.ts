import type { Session, SessionEvent } from '../api/shapes'
import { runbooks } from './runbooks'
import { day, hour, minute, now, seeded } from './seed'
import { make, type Chosen, type Fate, type Made } from './sessions'

const random = seeded(31)

/** A run of today: its runbook, how long ago it began, how it stands, and what else is chosen for it. */
type Today = [runbook: string, left: number, fate: Fate, chosen?: Chosen]

/** So many runs alike, spread over a stretch of time. */
const spread = (count: number, runbook: string, from: number, to: number, fate: Fate, chosen: (n: number) => Chosen): Today[] =>
  Array.from({ length: count }, (_, n) => [runbook, from + ((to - from) * (n + random() / 2)) / count, fate, chosen(n)])

const nightly = { by: 'schedule:purge-after-release', ticket: 'SCHEDULE-purge-after-release' }
const shops = ['berlin', 'lagos', 'osaka', 'lima', 'tallinn', 'pune']

/** A day on which much happens at once: a release, a drill that fails again and again, and among all that a few runs that need somebody. */
const today: Today[] = [
  ...spread(20, 'rb-purge-cdn', 2 * hour, 9 * hour, 'failed', () => ({ ...nightly, environment: 'prod', trouble: 'curl: (22) The requested URL returned error: 503' })),
  ...spread(31, 'rb-database-failover', 3 * hour, 11 * hour, 'failed', (n) => ({ environment: 'staging', ticket: `DRILL-${400 + n}`, at: 0, trouble: `replication lag of ${n + 4}.2s exceeds the 1s limit` })),
  ...spread(6, 'rb-rolling-restart', 1 * hour, 5 * hour, 'failed', () => ({ environment: 'staging' })),
  ...spread(3, 'rb-search-index', 1.5 * hour, 8 * hour, 'failed', (n) => ({ environment: 'dev', trouble: `${n + 3} of 500 query results differ from the old index (limit: 2)` })),
  ['rb-partner-keys', 0.7 * hour, 'failed', { environment: 'prod', at: 0, trouble: 'partner north-sea-ferries-and-freight has not confirmed the November 3 key rotation' }],
  ...spread(40, 'rb-service-health', 1 * hour, 14 * hour, 'completed', () => ({})),
  ...spread(16, 'rb-disk-pressure', 1 * hour, 14 * hour, 'completed', () => ({})),
  ['rb-rolling-restart', 26 * minute, 'paused', { environment: 'prod', ticket: 'KERN-78', by: 'omar', reason: 'waiting for the network team to investigate slow responses from web-2' }],
  [
    'rb-database-failover',
    7 * minute,
    'paused',
    { environment: 'prod', by: 'jonas', ticket: 'DB-512', at: 1, ask: { text: 'Check the **open connections graph**. Are there fewer than 50 connections?', answers: ['yes', 'no'], values: [], by: 'dba' } },
  ],
  ['rb-disk-pressure', 31 * minute, 'halted', { environment: 'prod', at: 1, trouble: 'gzip: /var/log/archive/app.7: No space left on device' }],
  ['rb-rolling-restart', 12 * minute, 'blocked', { environment: 'prod', ticket: 'KERN-81', at: 1 }],
  ['rb-search-index', 19 * minute, 'queued', { environment: 'dev', ticket: 'SEARCH-2210' }],
  ...spread(41, 'rb-search-index', 1 * minute, 25 * minute, 'executing', (n) => ({ environment: n % 3 === 0 ? 'prod' : n % 3 === 1 ? 'staging' : 'dev', ticket: `SHOP-${shops[n % 6]}-${120 + n}`, at: n % 4 })),
  ['rb-service-health', 0.2 * minute, 'executing', {}],
  ['rb-rolling-restart', 4 * minute, 'waiting_for_approval', { environment: 'staging', by: 'mei' }],
  ['rb-partner-keys', 9 * minute, 'waiting_for_approval', { environment: 'prod', by: 'priyanka-raghunathan', reason: 'The old keys expire on Friday. Partners have been notified.' }],
]

/** A month of runs, the newest last. */
const made: readonly Made[] = (() => {
  const runs: Made[] = []
  const usual = runbooks.slice(0, 5)
  for (let left = 30 * day; left > 15 * hour; left -= (1.2 + random() * 2.8) * hour) {
    const runbook = usual[Math.floor(random() * usual.length)]!
    const chance = random()
    runs.push(make(runs.length + 1, runbook, now - left, chance < runbook.risk ? 'failed' : chance > 0.97 ? 'cancelled' : 'completed'))
  }
  for (const [id, left, fate, chosen] of today.toSorted((a, b) => b[1] - a[1])) {
    runs.push(make(runs.length + 1, runbooks.find((r) => r.runbook_id === id)!, now - left, fate, chosen))
  }
  return runs
})()

export const sessions: readonly Session[] = made.map((m) => m.session).reverse()
export const eventsOf = (id: number): SessionEvent[] => made[id - 1]?.events ?? []
