import { expect, it } from 'vitest'
import type { Session, Step } from '../../api/shapes'
import { inputPairs, split, stepPairs, stepText } from './differences'

const step = (more: Partial<Step> = {}) => ({ name: 'Clean', state: 'succeeded', exit_code: 0, execution_ms: 2000, ...more }) as Step
const run = (steps: Step[], inputs = {}) => ({ steps, inputs }) as unknown as Session

it('puts what is different before what is equal', () => {
  const inputs = inputPairs(run([], { path: '/srv', days: 7 }), run([], { path: '/srv', days: 14, force: true }))
  expect(split(inputs).different).toEqual([
    { name: 'days', a: '7', b: '14' },
    { name: 'force', a: '', b: 'true' },
  ])
  expect(split(inputs).equal.map((i) => i.name)).toEqual(['path'])
})

it('takes steps for different by their end or a duration worth a look', () => {
  const different = (a: Step[], b: Step[]) => stepPairs(run(a), run(b)).map((s) => s.different)
  const others = [step({ execution_ms: 2400 }), step({ execution_ms: 9000 }), step({ exit_code: 1 })]
  expect(different([step(), step(), step()], others)).toEqual([false, true, true])
  expect(different([step()], [])).toEqual([true])
  expect(stepText(step({ state: 'failed', exit_code: 3 }))).toBe('failed, exit 3, 2.0s')
  expect(stepText(step({ state: 'approved' }))).toBe('not run')
})
