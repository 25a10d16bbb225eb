import { expect, test } from 'vitest'
import { runLook, undoProblem } from './states'

test.each([
  [null, undefined],
  [{ state: null, outcome: null }, undefined],
  [{ state: 'succeeded', outcome: 'succeeded' }, undefined],
  [{ state: 'failed', outcome: 'failed' }, 'rollback failed'],
  [{ state: 'failed', outcome: 'unknown' }, 'rollback interrupted'],
])('a rollback %o that did not undo its step is named', (rollback, said) => {
  expect(undoProblem(rollback)).toBe(said)
})

test.each([
  ['executing', 'Running (blocked)'],
  ['queued', 'Queued (blocked)'],
  ['cancelled', 'Cancelled'],
])('a lock wait in the state %s is shown as %s', (state, word) => {
  expect(runLook({ state, waits_for_lock: true }).word).toBe(word)
})
