import { expect, it } from 'vitest'
import type { ApprovalItem } from '../api/shapes'
import { listReversibilities, summarizeRequest } from './reversibility'

const change = (reversal: string) => ({ action: 'change', reversal })
const read = { action: 'read', reversal: 'not_needed' }
const toSteps = (effects: readonly unknown[]) => effects.map((effect) => ({ effect })) as ApprovalItem['steps']

it.each([
  [[read], []],
  [[read, change('exact')], ['exact']],
  [[change('exact'), change('none'), change('state')], ['none', 'state']],
  [[change('exact'), undefined], ['unknown', 'exact']],
  [[change('from_a_later_release')], ['unknown']],
  [[{ action: 'unknown', reversal: 'none' }], ['unknown']],
])('lists %j as %j', (effects, kinds) => {
  expect(listReversibilities(toSteps(effects))).toEqual(kinds)
})

it('words a mixed request as the server does', () => {
  const request = { runbook_id: 'command', steps: toSteps([change('exact'), change('none')]), recap: { effect_label: 'no automatic undo, other steps can be undone' } }
  expect(summarizeRequest(request)).toMatchObject({ word: 'No automatic undo, other steps can be undone', tone: 'wait' })
})

it('only a step that destroys data is red', () => {
  const steps = toSteps([change('none'), change('none')]).map((step, index) => ({ ...step, effect: { ...step.effect!, destroys_data: index === 1 } }))
  const request = { runbook_id: 'command', steps, recap: { effect_label: 'destroys data, no automatic undo' } }
  expect(summarizeRequest(request)).toMatchObject({ word: 'Destroys data, no automatic undo', tone: 'bad' })
})

it('does not call a whole runbook read-only after its waiting step', () => {
  const request = { runbook_id: 'deploy', steps: toSteps([read]), recap: { effect_label: 'read-only' } }
  expect(summarizeRequest(request)?.word).toBe('Read-only step')
})
