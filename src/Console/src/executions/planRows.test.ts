import { expect, test } from 'vitest'
import type { PreviewStep } from '../api/shapes'
import { listPlanRows } from './planRows'

const createPreview = (step: number, verdict: string) => ({ serves_step: step, verdict })

function listNumbers(...steps: object[]) {
  const rows = listPlanRows(steps.map((step, index) => ({ ...step, step_number: index + 1 }) as PreviewStep))
  return rows.map((row) => [row.step, ...row.previews].map((step) => step.step_number))
}

test('puts a denied preview into its step, and omits an allowed one', () => {
  const previews = [createPreview(3, 'allow'), createPreview(4, 'deny')]
  expect(listNumbers(...previews, { name: 'Drain' }, { name: 'Edit' })).toEqual([[3], [4, 2]])
})

test('gives a denied preview its own row if its step is not listed', () => {
  expect(listNumbers(createPreview(9, 'deny'), { name: 'Edit' }, { name: 'Edit' })).toEqual([[1], [2], [3]])
})
