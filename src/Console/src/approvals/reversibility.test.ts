import { expect, it } from 'vitest'
import { summarizeReversibility } from './reversibility'

const read = { read_only: true }
const automatic = { rollback: { command: ['auto'], automatic: true } }
const restoring = (value: string) => ({ ...automatic, fields: [{ name: 'restores', value }] })
const written = { rollback: { command: ['auto'] } }

it.each([
  [[read], 'Read-only'],
  [[{}], 'Cannot be undone'],
  [[read, automatic], 'Can be undone'],
  [[automatic, restoring('/etc/web.conf\nthe state of the service web')], 'State can be restored'],
  [[{ ...automatic, command: ['kubectl', 'rollout', 'restart', 'deployment/web'] }], 'State can be restored'],
  [[restoring('/etc/web.conf\nOnly these are restored. Any other effect of the step remains.')], 'Can be partly undone'],
  [[automatic, written], 'Can be rolled back'],
  [[automatic, {}], 'Cannot be fully undone'],
  [[{ ...written, irreversible: true }], 'Cannot be undone'],
])('summarizes %j as %s', (steps, word) => {
  expect(summarizeReversibility(steps.map((step, index) => ({ step_number: index + 1, irreversible: false, ...step }))).word).toBe(word)
})
