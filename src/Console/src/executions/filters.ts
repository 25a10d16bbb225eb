import type { CountQuery } from '../api/queries'

/** The filters of the list, as they stand in its address. */
export interface RunFilters {
  text?: string | undefined
  state?: string | undefined
  environment?: string | undefined
  ticket?: string | undefined
  /** `me`, or a subject. */
  by?: string | undefined
  source?: string | undefined
  runbook?: string | undefined
  worker?: string | undefined
  /** A host on which it did something. */
  host?: string | undefined
  /** `changes` or `all`. */
  show?: string | undefined
  when?: string | undefined
  from?: string | undefined
  to?: string | undefined
}

export const periods = { today: 'Today', yesterday: 'Yesterday', '7d': 'Last 7 days', range: 'Custom range' } as const

/** The plain list has only changes. A link or search for particular runs also finds reads. */
export function showsOnlyChanges({ show, ...others }: RunFilters): boolean {
  if (show !== undefined) return show === 'changes'
  return Object.values(others).every((value) => value === undefined)
}

/** Applies a choice of the person. Only a search text brings reads into a list of changes. */
export function withFilters<T extends RunFilters>(filters: T, change: Partial<T>): T {
  const keepsChanges = showsOnlyChanges(filters) && !change.text
  return { ...filters, ...(keepsChanges && { show: 'changes' }), ...change }
}

/** What the API is asked for; the state stands apart, for the counts are of all states. */
export const queryOf = (filters: RunFilters, me: string, now = new Date()): CountQuery => ({
  text: filters.text,
  environment: filters.environment,
  ticket_id: filters.ticket,
  requested_by: filters.by === 'me' ? me : filters.by,
  source: filters.source,
  runbook_id: filters.runbook,
  worker_id: filters.worker,
  host: filters.host,
  changes: showsOnlyChanges(filters) || undefined,
  ...periodOf(filters, now),
})

/** Days are the viewer's own, from midnight to midnight. */
function periodOf({ when, from, to }: RunFilters, now: Date): Pick<CountQuery, 'since' | 'until'> {
  const midnight = (days: number) => new Date(now.getFullYear(), now.getMonth(), now.getDate() + days).toISOString()
  switch (when) {
    case 'today':
      return { since: midnight(0) }
    case 'yesterday':
      return { since: midnight(-1), until: midnight(0) }
    case '7d':
      return { since: midnight(-6) }
    case 'range':
      return { since: momentOf(from, 0), until: momentOf(to, 1) }
    default:
      return {}
  }
}

/** A day, or a minute of it (`2026-12-20T14:30`), of the viewer's clock. The end of a range holds its whole day, but not its minute. */
function momentOf(text: string | undefined, later: number): string | undefined {
  const [year, month, day, hour, minute] = /^(\d{4})-(\d\d)-(\d\d)(?:T(\d\d):(\d\d))?$/.exec(text ?? '')?.slice(1).map(Number) ?? []
  if (year === undefined || !month || !day) return undefined
  const date = hour === undefined || Number.isNaN(hour) ? new Date(year, month - 1, day + later) : new Date(year, month - 1, day, hour, minute)
  return date.toISOString()
}
