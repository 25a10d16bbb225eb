import type { AuditEntry } from '../api/shapes'

type Entry = Pick<AuditEntry, 'action' | 'object' | 'outcome'>

/** One action, and the rows that Cavra and its workers wrote while they carried it out. */
export interface Action<T> {
  entry: T
  /** Oldest first. */
  rows: T[]
}

const requested = /^session\.(create|approve|reject|directive|pause|answer|takeover|cancel|rollback|command)(\.|$)/
const automatic = /^(session|execution|approval|worker|policy|credential|certificate)\./

const findRun = (entry: Entry): string | undefined => /^(?:session:|appr-|(?=\d+\/))(\d+)(?:[/-]\d+)?$/.exec(entry.object)?.[1]

/** Puts the automatic rows of a run behind the latest request on that run. A denial is always a line of its own. */
export function groupActions<T extends Entry>(newestFirst: readonly T[]): Action<T>[] {
  const actions: Action<T>[] = []
  const latest = new Map<string, Action<T>>()
  for (const entry of newestFirst.toReversed()) {
    const isOfRun = entry.outcome === 'ok' && automatic.test(entry.action)
    const run = isOfRun ? findRun(entry) : undefined
    const cause = run && !requested.test(entry.action) ? latest.get(run) : undefined
    if (cause) {
      cause.rows.push(entry)
      continue
    }

    // Rows of one commit share an instant, so a run's assignment can be listed before its creation.
    const early = run && entry.action === 'session.create' ? latest.get(run) : undefined
    if (early && !requested.test(early.entry.action)) {
      early.rows.unshift(early.entry)
      early.entry = entry
      continue
    }

    const action: Action<T> = { entry, rows: [] }
    actions.push(action)
    if (run) latest.set(run, action)
  }
  return actions.reverse()
}
