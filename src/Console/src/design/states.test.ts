import { expect, test } from 'vitest'
import { undoProblem } from './states'

test.each([
  [null, undefined],
  [{ state: null, outcome: null }, undefined],
  [{ state: 'succeeded', outcome: 'succeeded' }, undefined],
  [{ state: 'failed', outcome: 'failed' }, 'rollback failed'],
  [{ state: 'failed', outcome: 'unknown' }, 'rollback interrupted'],
])('a rollback %o that did not undo its step is named', (rollback, said) => {
  expect(undoProblem(rollback)).toBe(said)
})
