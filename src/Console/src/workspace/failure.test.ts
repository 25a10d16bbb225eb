import { describe, expect, it } from 'vitest'
import type { Session, SessionEvent, Step } from '../api/shapes'
import { failedStep, formatCause, orderOf, plainLine } from './failure'

const step = (step_number: number, state: Step['state'], more: Partial<Step> = {}) =>
  ({ step_number, state, reason: null, hosts: [], ...more }) as Step
const session = (state: Session['state'], steps: Step[]) => ({ state, steps }) as unknown as Session
const failed = { reason: 'exit_code', exit_code: 1, detail: 'exit code 1, expected 0' } as const

describe('failedStep', () => {
  it('is the cause also after its rollback', () => {
    expect(failedStep(session('failed', [step(1, 'rolled_back'), step(2, 'rolled_back', failed), step(3, 'pending')]))?.step_number).toBe(2)
  })
  it('is none that the session went on after', () => {
    expect(failedStep(session('completed', [step(1, 'failed', failed), step(2, 'succeeded')]))).toBeUndefined()
    const waiting = [step(1, 'failed', failed), step(2, 'succeeded'), step(3, 'awaiting_approval')]
    expect(failedStep(session('cancelled', waiting))).toBeUndefined()
  })
})

it('shows the cause in the server’s words', () => {
  expect(formatCause({ detail: null, recap: { cause: { heading: 'Failed at “Purge”', detail: 'HTTP 503' } } })).toBe('Failed at “Purge”: HTTP 503')
})

it('shows a line without its colours', () => {
  expect(plainLine('\u001b[31mno space left\u001b[0m\r')).toBe('no space left')
})

it('names who ordered a rollback, unless the session went on since', () => {
  const payload = { directive: 'rollback', reason: 'wrong volume' }
  const order = { event: 'session.directive', payload, meta: { actor: 'olga' } } as unknown as SessionEvent
  expect(orderOf(session('failed', []), [order])).toEqual({ by: 'olga', words: 'wrong volume' })
  expect(orderOf(session('failed', []), [order, { ...order, event: 'session.resumed' }])).toBeUndefined()
})
