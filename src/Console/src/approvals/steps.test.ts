import { expect, it } from 'vitest'
import type { ApprovalStep } from '../api/wire'
import { groupSteps, placeKey, stepNumbers, stepsOf } from './steps'

const about = (step_number: number) => ({ step_number, name: `step ${step_number}` }) as ApprovalStep

it('puts each command beside its own step, also when the API tells them in another order', () => {
  const steps = stepsOf({ step_numbers: [3, 5], commands: [['/bin/a'], 'b | c'], steps: [about(5), about(3)] })
  expect(steps.map((s) => [s.number, s.command, s.about?.name])).toEqual([
    [3, ['/bin/a'], 'step 3'],
    [5, 'b | c', 'step 5'],
  ])
  expect(stepsOf({ step_numbers: [1], commands: ['x'], steps: [] })[0]?.about).toBeUndefined()
})

it('shows a step once that is repeated for other hosts', () => {
  const steps = stepsOf({ step_numbers: [1, 2, 3, 4], commands: ['a', 'b', 'a', 'b'], steps: [about(1), about(2)] })
  expect(steps.map((s) => s.number)).toEqual([1, 2])
  expect(stepNumbers([1, 2, 3, 4, 5, 7, 8])).toBe('1 to 5, 7, 8')
})

it('lists hosts once only for steps whose hosts are known to be the same', () => {
  const places = [{ hosts: ['a', 'b'] }, { hosts: ['a'] }, { hosts: ['a', 'b'] }, { hosts: ['a'], host_count: 9 }, { hosts: ['a'], host_count: 9 }]
  const groups = groupSteps(places.map((place, n) => ({ ...about(n + 1), ...place })), placeKey)
  expect(groups.map((group) => group.map((s) => s.step_number))).toEqual([[1, 3], [2], [4], [5]])
})
