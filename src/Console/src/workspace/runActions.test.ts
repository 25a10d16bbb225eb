import { describe, expect, it, vi } from 'vitest'
import type { useCommands } from '../api/commands'
import type { Session, StepHost } from '../api/shapes'
import { actionsOf } from './runActions'

const hosts = (...states: StepHost['state'][]) => states.map((state, n) => ({ host: `web-${n + 1}`, state }))
const run = (state: Session['state'], steps: object[], more: object = {}) =>
  ({ session_id: 7, state, reason: null, steps: steps.map((s, n) => ({ step_number: n + 1, state: 'pending', rollback: null, ask: null, ...s })), ...more }) as unknown as Session
const commands = () => ({ pause: vi.fn(), direct: vi.fn(), cancel: vi.fn(), rollBack: vi.fn(), restoreAnyway: vi.fn() }) as unknown as ReturnType<typeof useCommands>
const words = (session: Session) => {
  const { next, rest } = actionsOf(session, commands())
  return [next?.word, ...rest.map((r) => r.word)]
}
const accepts = (...all: [string, number[]][]) => ({ directives: all.map(([directive, steps]) => ({ directive, steps, effect: `what ${directive} does` })) })

it('warns about a takeover before the rollback', () => {
  const paused = run('paused', [{ state: 'failed' }], { ...accepts(['rollback', [1]]), takeover_warning: 'Run 8 took over.' })
  expect(actionsOf(paused, commands()).next?.ask.effect).toContain('Run 8 took over.')
})

describe('a rollout', () => {
  const step = { state: 'running', started_at: 'x', rollback: {}, hosts: hosts('succeeded', 'running', 'pending') }
  it('can be stopped between its hosts, and says beforehand which one finishes', () => {
    const asked = commands()
    const { next, rest } = actionsOf(run('executing', [step]), asked)
    expect([next?.word, ...rest.map((r) => r.word)]).toEqual(['Pause after this host', 'Pause now', 'Stop and roll back', 'Cancel run'])
    expect(next?.ask.effect).toBe('web-2 will finish first. web-3 will not start until someone resumes the run.')
    void next?.ask.run('why', '')
    expect(asked.pause).toHaveBeenCalledWith(7, 'why', 'host')
  })
  it('that stops already may only be stopped at once', () => {
    expect(words(run('executing', [step], { stopping: { reason: 'x', effect: 'y' } }))).toEqual([undefined, 'Pause now', 'Stop and roll back', 'Cancel run'])
  })
  it('goes on with the hosts that are left', () => {
    const { next } = actionsOf(run('paused', [{ attempt: 2, hosts: hosts('succeeded', 'succeeded', 'pending') }], accepts(['resume', []])), commands())
    expect(next?.word).toBe('Resume')
    expect(next?.ask.effect).toBe('The run continues on web-3. Steps are not repeated on hosts that have finished.')
  })
})

it('offers a rollback in place of a cancellation, for afterwards it is too late', () => {
  const asked = commands()
  const cancel = actionsOf(run('executing', [{ state: 'succeeded', started_at: 'x', rollback: {} }, { state: 'running' }]), asked).rest.at(-1)
  expect(cancel?.ask.choices?.map((c) => c.verb)).toEqual(['Cancel run', 'Stop and roll back'])
  void cancel?.ask.run('why', 'rollback')
  expect(asked.rollBack).toHaveBeenCalledWith(7, 'why')
  expect(asked.cancel).not.toHaveBeenCalled()
})

describe('a paused run', () => {
  const undone = [{ state: 'rolled_back' }, { state: 'rolled_back', reason: 'worker_lost' }, {}]
  it('whose steps were undone offers first to run them again, and says what each choice does', () => {
    const session = run('paused', undone, { reason: 'worker_lost', ...accepts(['retry', [1, 2]], ['resume', [1, 2]], ['cancel', []]) })
    expect(words(session)).toEqual(['Retry steps 1, 2', 'Skip steps 1, 2', 'Cancel run'])
    expect(actionsOf(session, commands()).next?.ask.effect).toBe('What retry does. Steps that require approval must be approved again.')
  })
  it('whose rollback failed offers that again first', () => {
    const session = run('paused', undone, { reason: 'rollback_failed', ...accepts(['rollback', [1]], ['retry', [2]], ['resume', [2]], ['cancel', []]) })
    expect(words(session)).toEqual(['Retry rollback', 'Retry step 2', 'Skip step 2', 'Cancel run'])
  })
  it('whose rollback has a conflict offers to restore anyway, for that conflict only', () => {
    const asked = commands()
    const directives = [{ directive: 'rollback', steps: [1], effect: '', conflict_id: '0a1b', conflict_step: 1 }]
    const { next, rest } = actionsOf(run('paused', undone, { reason: 'rollback_failed', directives }), asked)
    expect([next?.word, ...rest.map((r) => r.word)]).toEqual(['Retry rollback', 'Restore anyway', 'Cancel run'])
    void rest[0]?.ask.run('why', '')
    expect(asked.restoreAnyway).toHaveBeenCalledWith(7, 'why', '0a1b')
  })
  it('that a person paused is resumed, also after steps that it went on without', () => {
    expect(words(run('paused', undone, accepts(['resume', [1, 2]], ['retry', [1, 2]])))).toEqual(['Resume', 'Retry steps 1, 2', 'Cancel run'])
  })
  it('asks for its answer first', () => {
    expect(words(run('paused', [{ state: 'failed' }, { ask: {} }], { current_step: 2, ...accepts(['retry', [1]], ['cancel', []]) }))).toEqual([undefined, 'Retry step 1', 'Cancel run'])
  })
})
