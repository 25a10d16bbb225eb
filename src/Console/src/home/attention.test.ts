import { expect, it } from 'vitest'
import type { Session, Why } from '../api/shapes'
import { causeOf, failuresOf, flowOf, isRejectedCommand } from './attention'
import { isSeen, mostSeen, seenOf, withSeen } from './seen'

const now = Date.parse('2026-06-10T12:00:00Z')
const ago = (seconds: number) => new Date(now - seconds * 1000).toISOString()

type Given = Partial<Pick<Session, 'session_id' | 'state' | 'environment' | 'created_at'>> & { at?: 'running' | 'approved' }
const live = ({ at = 'running', ...given }: Given) => ({
  session_id: 1,
  state: 'executing' as const,
  environment: 'dev' as const,
  created_at: ago(600),
  progress: { steps: 2, done: 0, parts: [{ state: at, count: 1 }, { state: 'pending' as const, count: 1 }] },
  ...given,
})
const why = (more: Partial<Why>): Why => ({ tenant_id: 't', state: 'executing', waiting_for: '', queue_position: null, next_try_at: null, workers: [], locks: [], approvals: [], ...more })
const ids = (runs: { session_id: number }[]) => runs.map((r) => r.session_id)

it('tells runs that need somebody from those that go on, production first', () => {
  const runs = [
    live({ session_id: 1 }),
    live({ session_id: 2, environment: 'prod' }),
    live({ session_id: 3, state: 'paused' }),
    live({ session_id: 4, state: 'paused', environment: 'prod' }),
    live({ session_id: 5, state: 'queued' }),
    live({ session_id: 6, state: 'queued', created_at: ago(5) }),
    // Between two steps, and blocked by another run: only the API tells them apart.
    live({ session_id: 7, at: 'approved' }),
    live({ session_id: 8, at: 'approved' }),
  ]
  const whys = new Map([
    [7, why({})],
    [8, why({ locks: [{ target: 'host:web-1', held_by_session: 3 }] })],
  ])
  const { stuck, running } = flowOf(runs, whys, now)
  expect(ids(stuck)).toEqual([4, 3, 5, 8])
  expect(ids(running)).toEqual([2, 7, 6, 1])
})

it('lists a run that is waiting for a lock as blocked immediately', () => {
  const run = { ...live({ created_at: ago(1), at: 'approved' }), waits_for_lock: true }
  expect(flowOf([run], new Map(), now).stuck).toEqual([run])
})

it('sets a rejected command aside, but neither a runbook nor a command that has changed something', () => {
  expect(isRejectedCommand({ runbook_id: 'command', recap: { outcome: 'rejected' } })).toBe(true)
  expect(isRejectedCommand({ runbook_id: 'rb-deploy', recap: { outcome: 'rejected' } })).toBe(false)
  expect(isRejectedCommand({ runbook_id: 'command', recap: { cause: { heading: 'Rejected' } } })).toBe(false)
})

const failed = (session_id: number, words: string, environment: 'dev' | 'prod' = 'dev') => ({
  session_id,
  runbook_id: 'rb',
  environment,
  reason: 'step_failed' as const,
  detail: null,
  failure: { step_number: 1, name: 'Purge', detail: words, reason: 'exit_code' as const, exit_code: 22 },
})

it('puts failures of one reason together, whatever numbers and names of hosts they have', () => {
  const groups = failuresOf([failed(9, 'lag of 4.2 s on db-2'), failed(8, 'no answer'), failed(7, 'lag of 11 s on db-17'), failed(6, 'no answer', 'prod')])
  expect(groups.map((g) => [g.newest.session_id, g.count])).toEqual([[6, 1], [9, 2], [8, 1]])
})

it('says why a run failed by its last words, or else by where it ended', () => {
  const heading = 'Failed at step 1 (Purge), exit 22'
  expect(causeOf({ detail: null, recap: { cause: { heading, detail: '\u001b[31mHTTP 503\u001b[0m' } } })).toBe('HTTP 503')
  expect(causeOf({ detail: null, recap: { cause: { heading } } })).toBe(heading)
})

it('keeps a failure out of sight until it happens again, without keeping its words', () => {
  const [group] = failuresOf([failed(9, 'the secret word')])
  const seen = withSeen([], [group!])
  expect(isSeen(new Map(seen), group!)).toBe(true)
  expect(JSON.stringify(seen)).not.toContain('secret')
  const [again] = failuresOf([failed(12, 'the secret word'), failed(9, 'the secret word')])
  expect(isSeen(new Map(seen), again!)).toBe(false)
  expect(withSeen(seen, [again!])).toHaveLength(1)
})

it('takes whatever the browser kept, and no more than it should', () => {
  expect(seenOf('{"a":1}')).toEqual([])
  expect(seenOf('not JSON')).toEqual([])
  expect(seenOf('[["a",1],["b"],7,["c",2]]')).toEqual([['a', 1], ['c', 2]])
  const many = failuresOf(Array.from({ length: mostSeen + 5 }, (_, n) => ({ ...failed(n + 1, ''), runbook_id: `rb-${n}` })))
  expect(withSeen([], many)).toHaveLength(mostSeen)
})
