import { expect, it } from 'vitest'
import type { StepEffect } from '../api/wire'
import { summarizeReversibility } from './reversibility'

const change = (reversal: string) => ({ action: 'change', reversal })
const read = { action: 'read', reversal: 'not_needed' }

it.each([
  [[read], 'Read-only'],
  [[change('none')], 'Cannot be undone'],
  [[read, change('exact')], 'Can be undone'],
  [[change('exact'), change('state')], 'State can be restored'],
  [[change('partial')], 'Can be partly undone'],
  [[change('exact'), change('command')], 'Can be rolled back'],
  [[change('exact'), change('none')], 'Cannot be fully undone'],
  [[change('exact'), undefined], 'Effect unknown'],
  [[change('from_a_later_release')], 'Effect unknown'],
  [[{ action: 'unknown', reversal: 'none' }], 'Effect unknown'],
])('summarizes %j as %s', (effects, word) => {
  const steps = effects.map((effect, index) => ({ step_number: index + 1, effect: effect as StepEffect | undefined }))
  expect(summarizeReversibility(steps).word).toBe(word)
})
