import { describe, expect, it } from 'vitest'
import type { Session, SessionEvent, StepHost } from '../api/shapes'
import { countHosts, countsText, findRerunHosts, hostNames, hostsOfRun, sorted, withHosts } from './hosts'

const host = (name: string, state: StepHost['state'], more: Partial<StepHost> = {}): StepHost => ({ host: name, state, outcome: null, reason: null, exit_code: null, execution_ms: null, detail: null, outputs: [], kept_files: [], ...more })
const session = (hosts: StepHost[]) => ({ session_id: 1, last_event_seq: 10, steps: [{ step_number: 1, hosts }, { step_number: 2 }] }) as unknown as Session
const told = (event_id: number, hosts: StepHost[], is_rollback = false): SessionEvent => ({
  event: 'execution.step.hosts',
  event_id,
  session_id: 1,
  step_number: 1,
  timestamp: '2026-01-31T12:00:00.000Z',
  payload: { hosts, attempt: 1, is_rollback },
  meta: {},
})
const many = Array.from({ length: 1000 }, (_, n) => host(`web-${n + 1}`, n < 37 ? 'succeeded' : n < 39 ? 'failed' : 'pending'))

describe('withHosts', () => {
  it('adds what newer events say, and nothing that the session knows already', () => {
    const before = session([host('web-1', 'running'), host('web-2', 'pending')])
    const after = withHosts(before, [told(10, [host('web-2', 'running')]), told(11, [host('web-1', 'succeeded')])])
    expect(after.steps[0]!.hosts!.map((h) => h.state)).toEqual(['succeeded', 'pending'])
    expect(withHosts(before, [told(9, [host('web-2', 'running')])])).toBe(before)
  })
  it('keeps how the step went where its rollback fails', () => {
    const before = session([host('web-1', 'succeeded'), host('web-2', 'succeeded')])
    const after = withHosts(before, [told(11, [host('web-1', 'succeeded'), host('web-2', 'failed', { detail: 'exit code 1' })], true)])
    expect(after.steps[0]!.hosts!.map((h) => [h.state, h.detail])).toEqual([
      ['rolled_back', null],
      ['succeeded', 'its rollback failed: exit code 1'],
    ])
  })
})

describe('many hosts', () => {
  it('are told in numbers', () => {
    expect(countsText(countHosts(many), false)).toBe('37 succeeded, 2 failed, 961 pending')
    expect(countsText(countHosts(many), true)).toBe('37 succeeded, 2 failed, 961 not run')
  })
  it('are found by name and state, those that failed first', () => {
    expect(sorted(many, '', null).slice(0, 3).map((h) => h.host)).toEqual(['web-38', 'web-39', 'web-40'])
    expect(sorted(many, 'WEB-1', 'succeeded').map((h) => h.host)).toEqual(['web-1', ...Array.from({ length: 10 }, (_, n) => `web-${n + 10}`)])
  })
})

describe('the hosts of a run', () => {
  const steps = (...all: StepHost['state'][][]) => ({ steps: all.map((states, n) => ({ step_number: n + 1, hosts: states.map((state, h) => host(`web-${h + 1}`, state)) })) }) as unknown as Session
  const groups = (session: Session) => hostsOfRun(session).map((h) => `${h.group} ${h.done}/${h.steps}`)
  it('stand as the steps that have begun left them', () => {
    expect(groups(steps(['succeeded', 'running', 'pending'], ['pending', 'pending', 'pending']))).toEqual(['succeeded 1/2', 'running 0/2', 'open 0/2'])
    expect(groups(steps(['succeeded', 'failed'], ['running', 'pending']))).toEqual(['running 1/2', 'failed 0/2'])
    expect(groups(steps(['pending', 'pending']))).toEqual(['open 0/1', 'open 0/1'])
  })
  it('are not done while a step waits to run again there', () => {
    const again = steps(['succeeded', 'succeeded'], ['succeeded', 'pending'])
    expect(groups({ ...again, steps: [again.steps[0]!, { ...again.steps[1]!, attempt: 2 }] })).toEqual(['succeeded 2/2', 'open 1/2'])
  })
  it('are named in few words', () => {
    expect(hostNames(many.slice(0, 2))).toBe('web-1 and web-2')
    expect(hostNames(many)).toBe('web-1, web-2, web-3 and 997 more')
  })
})

describe('a rollout that was rolled back', () => {
  const step = (step_number: number, name: string, hosts: StepHost[]) => ({ step_number, name, state: 'rolled_back', hosts })
  const run = {
    steps: [
      step(1, 'Drain', [host('lb-1', 'rolled_back', { outcome: 'succeeded' })]),
      step(2, 'Deploy', [host('web-1', 'rolled_back', { outcome: 'succeeded' }), host('web-2', 'rolled_back', { outcome: 'failed', exit_code: 1 }), host('web-3', 'pending')]),
    ],
  } as unknown as Session
  it('still shows where it failed, with the exit code', () => {
    expect(hostsOfRun(run).map((h) => [h.group, h.failure?.exit_code])).toEqual([['rolled_back', undefined], ['rolled_back', undefined], ['failed', 1], ['open', undefined]])
  })
  it('is rerun on failed, rolled-back and untouched hosts, but not on the hosts of fixed steps', () => {
    const found = findRerunHosts(run, [{ name: 'Drain', hosts: ['role=lb'] }, { name: 'Deploy', hosts: ['{{inputs.hosts}}'] }])
    expect([found.remaining, found.failed]).toEqual([['web-1', 'web-2', 'web-3'], ['web-2']])
  })
  it('is rerun on hosts that got only some of the steps', () => {
    const half = { steps: [step(1, 'A', [host('web-1', 'succeeded'), host('web-2', 'succeeded')]), step(2, 'B', [host('web-1', 'succeeded'), host('web-2', 'pending')])] }
    expect(findRerunHosts(half as unknown as Session, []).remaining).toEqual(['web-2'])
  })
})
