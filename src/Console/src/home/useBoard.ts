import { keepPreviousData, queryOptions, useQueries, useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'
import { briefList, getBriefRun } from '../api/brief'
import { openQuestion, whyQuery } from '../api/queries'
import { get } from '../api/request'
import type { ApprovalItem, Session, Why } from '../api/shapes'
import { useNow } from '../design/Time'
import { isGeneratedTicket } from '../executions/profiles'
import { failuresOf, flowOf, isRejectedCommand, mayWait, type Failures, type Flow } from './attention'
import { mostSeen, useSeen } from './seen'

/** Runs of one state that are asked for. */
const most = 100
/** Runs whose reason to wait is asked for, each by itself. */
const mostAsked = 12
/** Kinds of failures that are looked after. */
const mostGroups = 40
/** The newest failed runs that are read. Failed changes are also read separately, so that failed reads cannot displace them. */
const mostFailedRuns = 200
// The browser must be able to remember all of them as resolved.
const mostFailedChanges = mostSeen - mostFailedRuns

// Those that wait for a decision come with the approvals.
const states = ['paused', 'queued', 'assigning_worker', 'executing', 'rollback'] as const

const list = async (query: Record<string, string | number | boolean | undefined>, signal: AbortSignal) =>
  (await get('/api/v1/executions', { params: { query: { ...query, ...briefList } }, signal })).items

const useLive = () =>
  useQuery({
    queryKey: ['sessions', 'live'],
    queryFn: async ({ signal }) => {
      const counts = new Map((await get('/api/v1/executions/counts', { signal })).items.map((c) => [c.state, c.count]))
      const pages = await Promise.all(states.filter((state) => counts.get(state)).map((state) => list({ state, limit: most }, signal)))
      return { runs: pages.flat(), count: states.reduce((sum, state) => sum + (counts.get(state) ?? 0), 0) }
    },
    placeholderData: keepPreviousData,
  })

/** A paused run with its steps, which say what comes next. */
export const pausedQuery = ({ session_id: id, last_event_seq: last }: Session) =>
  queryOptions({ queryKey: ['paused-run', id, last], queryFn: ({ signal }) => getBriefRun(id, signal), staleTime: Infinity })

export interface Board extends Flow<Session> {
  /** Paused runs that ask people something. */
  questions: Session[]
  whys: ReadonlyMap<number, Why>
  /** Live runs beyond those that were asked for. */
  more: number
  loading: boolean
}

/** All runs that live, but for those that wait for an approval. */
export function useBoard(): Board {
  const live = useLive()
  const listed = live.data?.runs ?? []
  const runs = listed.filter((run) => !isRejectedCommand(run))
  const now = useNow(5000)
  const asked = runs.filter((r) => mayWait(r, now)).slice(0, mostAsked)
  const answers = useQueries({ queries: asked.map((r) => whyQuery(r.session_id)) })
  const whys = new Map(asked.flatMap((r, n): [number, Why][] => (answers[n]?.data ? [[r.session_id, answers[n].data]] : [])))
  const paused = runs.filter((r) => r.state === 'paused').slice(0, mostAsked)
  const wholes = useQueries({ queries: paused.map(pausedQuery) })
  const questions = wholes.flatMap((w) => (w.data && openQuestion(w.data) ? [w.data] : []))
  // Where a run belongs is not known before its steps are.
  const elsewhere = new Set(paused.filter((r, n) => wholes[n]?.isPending || questions.some((q) => q.session_id === r.session_id)).map((r) => r.session_id))
  const flow = flowOf(runs.filter((r) => !elsewhere.has(r.session_id)), whys, now)
  return { ...flow, questions, whys, more: Math.max(0, (live.data?.count ?? 0) - listed.length), loading: live.isPending }
}

/** Finds a later run that resolves a failure. Another read does not repair a failed change, and neither does unrelated work without a ticket. */
async function isResolved(run: Session, isChange: boolean, signal: AbortSignal): Promise<boolean> {
  const { ticket_id, runbook_id } = run
  const later = (await list({ ticket_id, runbook_id, state: 'completed', changes: isChange || undefined, limit: 20 }, signal))
    .filter((other) => other.session_id > run.session_id && other.recap?.outcome !== 'undone')
  if (!isChange || !isGeneratedTicket(ticket_id)) return later.length > 0
  return later.some((other) => JSON.stringify(other.targets) === JSON.stringify(run.targets))
}

/** Failures of any age by their reason, without those that were undone, or resolved by a later run. */
export function useFailures(isSeen: (group: Failures<Session>) => boolean): { open: Failures<Session>[]; seen: Failures<Session>[] } {
  const failed = useQuery({
    queryKey: ['sessions', 'failed'],
    queryFn: async ({ signal }) => {
      const newest = await list({ state: 'failed', limit: mostFailedRuns }, signal)
      const changes = newest.length > 0 ? await list({ state: 'failed', changes: true, limit: mostFailedRuns }, signal) : []
      const older = changes.filter((change) => change.session_id < (newest.at(-1)?.session_id ?? 0)).slice(0, mostFailedChanges)
      const runs = [...newest, ...older].filter((run) => run.recap?.outcome !== 'undone')
      return { runs, changeIds: changes.map((run) => run.session_id) }
    },
    placeholderData: keepPreviousData,
  }).data
  const groups = failuresOf(failed?.runs ?? [])
  // Resolved failures are remembered, so that they are not checked again and leave room for older ones.
  const [wasResolved, rememberResolved] = useSeen('resolved')
  const unseen = groups.filter((g) => !isSeen(g) && !wasResolved(g)).slice(0, mostGroups)
  const resolved = useQueries({
    queries: unseen.map(({ newest }) => ({
      queryKey: ['sessions', 'resolved', newest.session_id],
      queryFn: ({ signal }: { signal: AbortSignal }) => isResolved(newest, !!failed?.changeIds.includes(newest.session_id), signal),
      staleTime: 30_000,
    })),
  })
  const newlyResolved = unseen.filter((_, n) => resolved[n]?.data === true)
  const resolvedIds = newlyResolved.map((g) => g.newest.session_id).join()
  useEffect(() => {
    if (resolvedIds) rememberResolved(newlyResolved)
  }, [resolvedIds])
  return { open: unseen.filter((_, n) => resolved[n]?.data === false || resolved[n]?.isError), seen: groups.filter(isSeen) }
}

/** What approvals would run. It never changes under an approval, so it is asked for once for each set of them. */
export function useCommandsOf(approvals: readonly ApprovalItem[]): ReadonlyMap<string, ApprovalItem> {
  const ids = approvals.map((a) => a.approval_id)
  const found = useQuery({
    queryKey: ['approval-commands', ids],
    queryFn: async ({ signal }) => (await get('/api/v1/approvals', { params: { query: { state: 'open', limit: 200, all_hosts: false } }, signal })).items,
    enabled: ids.length > 0,
    staleTime: Infinity,
    placeholderData: keepPreviousData,
  }).data
  return new Map(found?.map((a) => [a.approval_id, a]))
}

/** Whether the screen has room for long lists. */
export function useRoom(): boolean {
  const [query] = useState(() => matchMedia('(min-width: 900px)'))
  const [wide, setWide] = useState(query.matches)
  useEffect(() => {
    const changed = () => setWide(query.matches)
    query.addEventListener('change', changed)
    return () => query.removeEventListener('change', changed)
  }, [query])
  return wide
}
