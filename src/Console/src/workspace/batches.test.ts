import { expect, it } from 'vitest'
import type { Step } from '../api/shapes'
import { groupBatches, mergeBatches } from './batches'

const createSteps = (...steps: [name: string, host: string, state?: string][]) =>
  steps.map(([name, host, state = 'succeeded'], index) => ({ step_number: index + 1, name, state, hosts: [{ host, state }] }) as Step)

it('merges batches, but not steps that only have similar names', () => {
  const steps = createSteps(['Copy (old)', 'a'], ['Copy (new)', 'a'], ['Test (a)', 'a'], ['Test (a)', 'a'], ['Test (b)', 'b'], ['Test (b)', 'b'])
  expect(groupBatches(steps).map(({ batches }) => batches.map((step) => step.step_number))).toEqual([[1], [2], [3, 5], [4, 6]])
})

it.each(['pending', 'running', 'failed', 'rolled_back'])('does not show success while a batch is %s', (state) => {
  const [group] = groupBatches(createSteps(['Restart (a)', 'a'], ['Restart (b)', 'b', state]))
  expect(mergeBatches(group!)).toMatchObject({ name: 'Restart', state })
})
