import { expect, it } from 'vitest'
import { summarizeReversibility } from './reversibility'

const read = { read_only: true }
const automatic = { rollback: { command: ['auto'], automatic: true } }
const written = { rollback: { command: ['auto'] } }

it.each([
  [[read], 'Read-only'],
  [[{}], 'Cannot be undone'],
  [[read, automatic], 'Can be undone'],
  [[automatic, written], 'Can be rolled back'],
  [[automatic, {}], 'Cannot be fully undone'],
  [[{ ...written, irreversible: true }], 'Cannot be undone'],
])('summarizes %j as %s', (steps, word) => {
  expect(summarizeReversibility(steps.map((step, index) => ({ step_number: index + 1, irreversible: false, ...step }))).word).toBe(word)
})
