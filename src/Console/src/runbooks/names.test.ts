import { expect, it } from 'vitest'
import { suggestNames, usedIn } from './names'

const text = `runbook_id: rb-a
inputs: [{name: mode}, {name: place, default: x}]
steps:
  - {name: Find, id: find, command: [pgrep, web], outputs: [{name: pid, pattern: '[0-9]+'}, {name: all}]}
  - name: Use
    id: size
    use: rb-size
    with: {folder: x}
  - name: Look
    id: look
    command: [ls, "|"]
    outputs:
      - name: late
`
const outputs = new Map([['rb-size', ['entries']]])
const offered = (typed: string) => {
  const written = text.replace('|', typed)
  return suggestNames(written, written.indexOf(typed) + typed.length, outputs).map((s) => s.text)
}

it('offers inputs, what steps before find, and what used runbooks give back', () => {
  expect(offered('{{')).toEqual(['inputs.mode}}', 'inputs.place}}', 'steps.find.pid}}', 'steps.find.all}}', 'steps.size.entries}}'])
  expect(offered('x{{ steps.fi')).toEqual(['steps.find.pid}}', 'steps.find.all}}'])
  expect(offered('steps.fi')).toEqual([])
  expect(offered('{{steps.look.')).toEqual([])
})

it('does not close a template twice', () => {
  const written = text.replace('|', '{{inputs.m}}')
  expect(suggestNames(written, written.indexOf('{{inputs.m}}') + 10, outputs)[0]?.text).toBe('inputs.mode')
})

it('finds the runbooks that a text uses', () => {
  expect(usedIn('- use: rb-a\n- {use: "b", with: {}}')).toEqual(['rb-a', 'rb-b'])
})
