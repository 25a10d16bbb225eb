import { expect, test } from 'vitest'
import type { Step } from '../api/shapes'
import { describeCoverage } from './coverage'

const defaults = { state: 'pending', approval_policy: '1 of approver' }
const createRun = (...steps: object[]) => ({ steps: steps.map((step, index) => ({ ...defaults, step_number: index + 1, ...step }) as Step) })

test('names a later step that cannot be undone, and does not count previews', () => {
  const run = createRun({ serves_step: 2 }, {}, {}, { name: 'Purge', effect: { action: 'change', reversal: 'none' } })
  expect(describeCoverage(run, [2, 3])?.text).toMatch(/2 of 3 steps.*Purge/)
})

test('says nothing about the last request', () => {
  expect(describeCoverage(createRun({ state: 'succeeded' }, {}, { approval_policy: 'automatic' }), [2])).toBeUndefined()
})
