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

it('pairs the steps of the same host, whatever their numbers are', () => {
  const on = (host: string, more: Partial<Step> = {}) => step({ hosts: [{ host }], ...more } as Partial<Step>)
  const pairs = stepPairs(run([on('web-1'), on('web-2', { exit_code: 1 })]), run([on('web-2')]))
  expect(pairs.map(({ a, b }) => [a?.hosts?.[0]?.host, b?.hosts?.[0]?.host])).toEqual([['web-2', 'web-2'], ['web-1', undefined]])
})

it('takes steps for different by their end or a duration worth a look', () => {
  const different = (a: Step[], b: Step[]) => stepPairs(run(a), run(b)).map((s) => s.different)
  const others = [step({ execution_ms: 2400 }), step({ execution_ms: 9000 }), step({ exit_code: 1 })]
  expect(different([step(), step(), step()], others)).toEqual([false, true, true])
  expect(different([step()], [])).toEqual([true])
  expect(stepText(step({ state: 'failed', exit_code: 3 }))).toBe('failed, exit 3, 2.0s')
  expect(stepText(step({ state: 'approved' }))).toBe('not run')
})
