import { renderToStaticMarkup } from 'react-dom/server'
import { expect, test } from 'vitest'
import { ConfidenceHint } from './ConfidenceHint'

const render = (id: string): string => renderToStaticMarkup(ConfidenceHint({ rules: [{ id, reason: '' }] }))

test.each(['auto.confidence', 'gate.below-confidence'])('explains who sets the score next to %s', (id) => {
  expect(render(id)).toContain('that the runbook’s author sets')
})

test('shows nothing next to other rules', () => {
  expect(render('gate.critical')).toBe('')
})
