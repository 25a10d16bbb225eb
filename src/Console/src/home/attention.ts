import type { Session, Why } from '../api/shapes'
import type { RunProgress } from '../api/wire'
import { isWaitingForLock } from '../design/states'
import { plainLine } from '../workspace/failure'

const minute = 60_000

/** A run that finds no worker for so long does not simply begin. */
const patience = minute / 2

const environments = ['prod', 'staging', 'dev']

/** Production first. */
export const byEnvironment = (a: { environment: string }, b: { environment: string }): number => environments.indexOf(a.environment) - environments.indexOf(b.environment)

type Live = Pick<Session, 'session_id' | 'state' | 'environment' | 'created_at' | 'scheduled_for'> & { detail?: string | null; progress?: Pick<RunProgress, 'parts'> | null }

/** Whether nothing of the run is at work although it has its turn: it may wait for what another run holds, which only the API knows. */
export const mayWait = (run: Live, now: number): boolean => {
  if (isWaitingForLock(run)) return true
  const isOld = now - Date.parse(run.scheduled_for ?? run.created_at) > patience
  if (run.state === 'queued' || run.state === 'assigning_worker') return isOld
  return run.state === 'executing' && isOld && !!run.progress?.parts.every((p) => p.state !== 'running')
}

const isBlocked = (why: Why | undefined): boolean => !!why && (why.locks.length > 0 || why.workers.some((w) => !w.fits))

export interface Flow<T> {
  /** Those that do not go on without somebody, oldest first. */
  stuck: T[]
  /** Those that are under way, newest first. */
  running: T[]
}

/** A rejected command that changed nothing stays paused, but needs no action. */
export const isRejectedCommand = (run: Pick<Session, 'runbook_id' | 'recap'>): boolean =>
  run.runbook_id === 'command' && run.recap?.outcome === 'rejected'

/**
 * Tells runs that go on by themselves from those that do not.
 * @param whys What the API says of those that may wait, by run.
 */
export function flowOf<T extends Live>(runs: readonly T[], whys: ReadonlyMap<number, Why>, now: number): Flow<T> {
  const isStuck = (run: T) =>
    run.state === 'paused' || isWaitingForLock(run) || (mayWait(run, now) && (run.state !== 'executing' || isBlocked(whys.get(run.session_id))))
  const newest = runs.toSorted((a, b) => b.session_id - a.session_id)
  return { stuck: newest.filter(isStuck).toReversed().sort(byEnvironment), running: newest.filter((r) => !isStuck(r)).sort(byEnvironment) }
}

type Failed = Pick<Session, 'session_id' | 'runbook_id' | 'environment' | 'reason' | 'detail' | 'failure'>

/** Runs of one runbook that failed for the same reason. */
export interface Failures<T> {
  /** What they have in common, as text. */
  key: string
  newest: T
  count: number
  environment: string
}

/** A failure's words without what differs each time: numbers, and identifiers that have some. */
const sameWords = (text: string): string =>
  plainLine(text)
    .replace(/\S*\d\S*/g, '#')
    .slice(0, 160)

function keyOf(run: Failed): string {
  const { failure } = run
  const why = failure ? [failure.step_number, failure.reason, failure.exit_code, sameWords(failure.detail ?? '')] : [run.reason, sameWords(run.detail ?? '')]
  return [run.runbook_id === 'command' ? failure?.name : run.runbook_id, run.environment, ...why].join('|')
}

/** Failures by runbook and reason, production first, then the newest. */
export function failuresOf<T extends Failed>(newestFirst: readonly T[]): Failures<T>[] {
  const groups = new Map<string, Failures<T>>()
  for (const run of newestFirst) {
    const key = keyOf(run)
    const group = groups.get(key)
    if (group) group.count++
    else groups.set(key, { key, newest: run, count: 1, environment: run.environment })
  }
  return [...groups.values()].sort(byEnvironment)
}

/** Why a run failed in as few words as it takes: what it said last, or else where it ended. */
export const causeOf = ({ recap, detail }: Pick<Session, 'recap' | 'detail'>): string =>
  plainLine(recap?.cause?.detail ?? recap?.cause?.heading ?? detail ?? '')
